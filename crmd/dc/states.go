// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"fmt"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/view"
)

// stateAttrs is what the node_state of a node is to say.
func (d *Controller) stateAttrs(n *peer.Node) [][2]string {
	attrs := [][2]string{{"in_ccm", "false"}, {"crmd", "offline"}, {"join", "down"}}
	switch d.presence(n) {
	case asSeen:
	case gone:
		return append(attrs, [2]string{"expected", "down"})
	case lost:
		attrs[0][1] = "true"
		return append(attrs, [2]string{"expected", "member"})
	}
	if n.Ring {
		attrs[0][1] = "true"
	}
	if n.Online() && !d.Record(n).Is(nodes.CrashLooping) {
		attrs[1][1] = "online"
		switch d.book.Phase(n.Member) {
		case join.Confirmed:
			attrs[2][1] = "member"
			return append(attrs, [2]string{"expected", "member"})
		case join.Nacked:
			attrs[2][1] = "banned"
		case join.Welcomed, join.Integrated, join.Finalized:
			attrs[2][1] = "pending"
		}
	} else if d.expectedDown(n) {
		attrs = append(attrs, [2]string{"expected", "down"})
	}
	return attrs
}

// expectedDown reports whether the CIB may say that a node is down on purpose. For a node that left resources
// active, that is safe only while the CIB still shows those resources.
func (d *Controller) expectedDown(n *peer.Node) bool {
	r := d.Record(n)
	return r.ExpectedDown() && (!r.Is(nodes.Detached) || d.HasHistory(n.UUID()))
}

// needsState reports whether a node must have an entry in the status section. Without an entry, the scheduler
// takes a node that is known to be down for one that was never seen, and fences it.
func (d *Controller) needsState(n *peer.Node) bool {
	return n.Ring || d.expectedDown(n) && d.listed(n.UUID())
}

func (d *Controller) listed(uuid string) bool {
	return document.ChildWith(document.Section(d.Root, "nodes"), "node", "id", uuid) != nil
}

// restoreRemoteStates writes again that remote nodes are down, after the status section was replaced.
func (d *Controller) restoreRemoteStates() {
	for _, r := range d.Nodes.All() {
		if r.Clean() && d.NodeState(r.ID) == nil && d.Remote(r.ID) != "" && d.listed(r.ID) {
			d.writeStatus("state of "+r.ID, view.RemoteState(r.ID, "in_ccm", "false", "absent", "true"))
		}
	}
}

// SyncNodeStates writes node_state attributes that are not true any more.
func (d *Controller) SyncNodeStates() {
	if d.Root == nil || !d.HaveQuorum {
		return
	}
	d.watchMissing()
	for _, n := range d.Peers.All() {
		state := d.NodeState(n.UUID())
		if n.Name == "" || (state == nil && !d.needsState(n) && d.written[n.ID] == "") {
			continue
		}
		attrs := d.stateAttrs(n)
		words := fmt.Sprint(attrs)
		if d.written[n.ID] == words || (d.written[n.ID] == "" && saysAlready(state, attrs)) {
			continue
		}
		d.written[n.ID] = words
		e := document.New("node_state", "id", n.UUID(), "uname", n.Name)
		for i, a := range attrs {
			if i == 2 {
				document.Set(e, "crm-debug-origin", "do_state_transition")
			}
			document.Set(e, a[0], a[1])
		}
		d.writeStatus("node state of "+n.Name, e)
	}
}

func saysAlready(state *etree.Element, attrs [][2]string) bool {
	if state == nil {
		return false
	}
	for _, a := range attrs {
		if document.Get(state, a[0]) != a[1] {
			return false
		}
	}
	return true
}

func (d *Controller) writeStatus(what string, nodeState *etree.Element) {
	st := document.New("status")
	st.AddChild(nodeState)
	d.writeThen(what, cib.Request{Op: cib.OpModify, Section: "status", CanCreate: true, Data: document.Compact(st)}, nil)
}

// verify corrects what the document says against this DC's word: another DC, of
// a partition that has just ended, may have written after it. It waits until the
// document shows this DC's own writes.
func (d *Controller) verify() {
	if !d.doubt || d.Root == nil || len(d.writes) > 0 || d.behind() {
		return
	}
	d.doubt = false
	for _, n := range d.Peers.All() {
		if state := d.NodeState(n.UUID()); (state != nil || d.needsState(n)) && !saysAlready(state, d.stateAttrs(n)) {
			delete(d.written, n.ID)
		}
	}
	if document.Get(d.Root, "dc-uuid") != d.UUID() {
		d.writeIdentity()
	}
	d.lastQuorum = ""
	d.keepMembers()
	d.restoreRemoteStates()
	d.SyncQuorum()
	d.SyncNodeStates()
}

// stillMissing goes on without controllers that have not come in time.
func (d *Controller) stillMissing() {
	d.SyncNodeStates()
	for _, n := range d.Peers.All() {
		if _, missing := d.missingSince(n); missing {
			d.want("the controller of a node does not come")
		}
	}
}
