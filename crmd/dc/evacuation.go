// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/peer"
)

// evacuationInterval is the minimum time between two scheduler runs while resources are being moved away from a
// node whose controller keeps crashing. A limit is needed because the DC requests a run whenever that controller
// dies or joins, which can happen several times a second.
const evacuationInterval = time.Second

// membersToEvacuate returns the members whose resources must move away because their controllers keep dying.
func (t *transitions) membersToEvacuate() []*peer.Node {
	var list []*peer.Node
	for _, n := range t.Peers.All() {
		if n.Online() && t.Record(n).Evacuating() {
			list = append(list, n)
		}
	}
	return list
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
		id := "evacuation-" + n.UUID()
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
