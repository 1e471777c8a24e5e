// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/messaging"
)

// A startState is a member's request to set its attribute "standby".
type startState struct {
	standby string
	isTried bool // the DC has tried to write the attribute
}

// storeStartStates writes the attributes that members have requested in their joins. The writes wait for quorum, because a
// merge would discard them. They do not wait any longer, or they could undo an administrator's later command.
func (j *joins) storeStartStates() {
	if len(j.startStates) == 0 || j.Root == nil || j.Stale || !j.MayRunResources() || j.CIBCheck.Pending || j.DistrustsCIB() {
		return
	}
	for _, m := range j.Members {
		if n, s := j.Peers.ByMember(m), j.startStates[m]; n != nil && s != nil && !s.isTried {
			s.isTried = true
			j.storeStandby(m, n, s.standby)
		}
	}
}

// unstoredStandbys returns the members that count as in standby although the CIB does not show that yet. It also has
// their failed writes repeated. Call it before each scheduler run. The run does not wait for a repeated write, so that
// a refused write cannot block a recovery.
func (j *joins) unstoredStandbys() (standby []*peer.Node) {
	for _, m := range j.Members {
		if n, s := j.Peers.ByMember(m), j.startStates[m]; n != nil && s != nil {
			s.isTried = false
			if value.True(s.standby) {
				standby = append(standby, n)
			}
		}
	}
	j.storeStartStates()
	return standby
}

func (j *joins) storeStandby(m messaging.MemberID, n *peer.Node, wanted string) {
	place := attrs.Place{Scope: attrs.ScopeNodes, NodeID: n.UUID(), NodeName: n.Name, Name: "standby"}
	section, data := place.Update(j.Root, wanted)
	j.Log(step.Info, "setting the standby attribute of a node as its PCMK_node_start_state requires", "node", n.Name, "standby", wanted)
	req := cib.Request{Op: cib.OpModify, Section: section, Data: document.Compact(data)}
	j.writer.writeThen("start state of "+n.Name, req, func(_ cib.Version, err error) {
		if err == nil {
			delete(j.startStates, m)
		}
	})
}

// withStandby returns a copy of the CIB in which the given nodes are in standby. It sets a transient attribute, which
// overrides any permanent one. The live CIB is not changed, so a change of DC cannot leave a node in standby.
func withStandby(root *etree.Element, members []*peer.Node) *etree.Element {
	root = document.Clone(root)
	for _, n := range members {
		state := document.ChildWith(document.Section(root, "status"), "node_state", "id", n.UUID())
		if state == nil {
			continue
		}
		id := "start-state-" + n.UUID()
		attrs := document.Child(state, "transient_attributes")
		if attrs == nil {
			attrs = document.Add(state, "transient_attributes", "id", n.UUID())
		}
		for _, pair := range slices.Collect(document.All(attrs, "nvpair")) {
			if document.Get(pair, "name") == "standby" {
				pair.Parent().RemoveChild(pair)
			}
		}
		set := document.Add(attrs, "instance_attributes", "id", id)
		document.Add(set, "nvpair", "id", id+"-standby", "name", "standby", "value", "true")
	}
	return root
}
