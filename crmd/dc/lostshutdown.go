// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// A node that has requested a shutdown may be lost before it completes the shutdown. As in Pacemaker, the scheduler
// assumes that such a node is safely down unless its history shows an active resource. That assumption is unsafe,
// because the history is incomplete after a refresh and while the node is being probed.

// dropLostShutdowns returns the CIB to pass to the scheduler. If a node's controller has disappeared unexpectedly,
// the result omits that node's shutdown request. The method also deletes the request from the live CIB, so that the
// status shows the node as unclean. A node that returns repeats its request when it joins.
func (t *transitions) dropLostShutdowns(root *etree.Element) *etree.Element {
	if !t.Options.Bool("stonith-enabled") {
		return root
	}
	for _, n := range t.Peers.All() {
		state := t.NodeState(n.UUID())
		lost := document.Get(state, "expected") == "member" && document.Get(state, "crmd") != "online"
		if !lost || t.Seen.Attr(n.UUID(), "shutdown") == "" {
			continue
		}
		t.writer.setAttr(cib.AttrUpdate{Node: n.Name, Name: "shutdown", Delete: true}, nil)
		root = document.Clone(root)
		state = document.ChildWith(document.Section(root, "status"), "node_state", "id", n.UUID())
		for set := range document.Children(document.Child(state, "transient_attributes"), "instance_attributes") {
			if request := document.ChildWith(set, "nvpair", "name", "shutdown"); request != nil {
				set.RemoveChild(request)
			}
		}
	}
	return root
}
