// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"fmt"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

// addNode ensures that the CIB has exactly one entry for a joining node. A replacement machine with
// the same name but another ID takes over the old entry and its attributes. The writes are added to b.
func (j *joins) addNode(n *peer.Node, b *batch) {
	j.states.cancelRemoval(n.Name)
	nodes := document.Section(j.Root, "nodes")
	own := document.ChildWith(nodes, "node", "id", n.UUID())
	for _, former := range entriesWithSameName(nodes, "node", n) {
		xpath := fmt.Sprintf("//nodes/node[@id='%s']", xpathSafe(document.ID(former)))
		if own != nil {
			j.writer.removeEntries("removal of the old node entry for "+n.Name, xpath, b.add())
			continue
		}
		j.Log(step.Warn, "the ID of a node has changed", "node", n.Name, "was", document.ID(former), "is", n.UUID())
		own = document.Clone(former)
		document.Set(own, "id", n.UUID())
		document.Set(own, "uname", n.Name)
		j.writer.replaceIfUnchanged("id of "+n.Name, xpath, own, b.add())
	}
	for _, former := range entriesWithSameName(document.Section(j.Root, "status"), "node_state", n) {
		if j.Runs(document.ID(former)) {
			// The DC cannot fence the machine with the old ID, because fence devices identify a node by name, and
			// the name now refers to the new machine.
			j.Log(step.Error, "a node has joined with a new ID while resources were active under its old ID; "+
				"assuming that those resources are either stopped or running on the node that joined",
				"node", n.Name, "was", document.ID(former))
		}
		j.writer.deleteStatus(document.ID(former), fmt.Sprintf("/cib/status/node_state[@id='%s']", xpathSafe(document.ID(former))), nil)
	}
	if own == nil || document.Get(own, "uname") != n.Name {
		j.listNode(n, b.add())
	}
}

func (j *joins) listNode(n *peer.Node, then func(cib.Version, error)) {
	j.writer.writeThen("node "+n.Name, nodeEntry(n.UUID(), n.Name), then)
}

// nodeEntry returns a request that writes a node's entry in the nodes section.
func nodeEntry(uuid, name string) cib.Request {
	e := document.New("nodes")
	document.Add(e, "node", "id", uuid, "uname", name)
	return cib.Request{Op: cib.OpModify, Section: "nodes", CanCreate: true, Data: document.Compact(e)}
}

// restoreMembers rewrites each member's node entry, feature set and boot ID if the CIB has lost them.
func (j *joins) restoreMembers() {
	nodes := document.Section(j.Root, "nodes")
	for _, m := range j.round.In(join.Confirmed) {
		n := j.Peers.ByMember(m)
		if n == nil {
			continue
		}
		if document.ChildWith(nodes, "node", "id", n.UUID()) == nil {
			j.Log(step.Warn, "adding a cluster member back to the nodes section of the CIB because its entry is missing",
				"node", n.Name)
			j.listNode(n, nil)
		}
		j.syncMemberAttrs(m, n)
	}
}

// entriesWithSameName lists the entries that have a node's name but another ID.
func entriesWithSameName(section *etree.Element, tag string, n *peer.Node) []*etree.Element {
	var list []*etree.Element
	if section == nil {
		return nil
	}
	for e := range document.Children(section, tag) {
		if document.ID(e) != n.UUID() && strings.EqualFold(document.Get(e, "uname"), n.Name) && document.Get(e, "type") != "remote" {
			list = append(list, e)
		}
	}
	return list
}

// syncMemberAttrs updates a member's feature set and boot ID attributes if they are out of date.
func (j *joins) syncMemberAttrs(m messaging.MemberID, n *peer.Node) {
	if j.Seen.Attr(n.UUID(), "#feature-set") != j.features[m] {
		j.writer.setAttr(cib.AttrUpdate{Node: n.Name, Name: "#feature-set", Value: j.features[m]}, nil)
	}
	if boot := n.BootID; boot != "" && j.Seen.Attr(n.UUID(), cib.AttrBootID) != boot {
		j.writer.setAttr(cib.AttrUpdate{Node: n.Name, Name: cib.AttrBootID, Value: boot}, nil)
	}
}
