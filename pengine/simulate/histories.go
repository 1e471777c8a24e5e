// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package simulate

import (
	"strconv"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/transition/graph"
)

// historyIndex is an index of the operation histories in the status section. The section is
// too large to be searched for each simulated operation.
type historyIndex struct {
	cib   *etree.Element
	nodes map[string]*nodeHistory // by node name
}

// A nodeHistory is a node_state element with its resource histories indexed by ID. If several
// histories have the same ID, results are recorded in the first.
type nodeHistory struct {
	state      *etree.Element
	of         map[string]*etree.Element
	duplicates map[string]bool // IDs that occur more than once
}

// node returns the history of a node, creating its node_state if necessary.
func (h *historyIndex) node(name, uuid string) *nodeHistory {
	if n := h.nodes[name]; n != nil {
		return n
	}
	n := newNodeHistory(NodeState(h.cib, name, uuid))
	if h.nodes == nil {
		h.nodes = map[string]*nodeHistory{}
	}
	h.nodes[name] = n
	return n
}

func newNodeHistory(state *etree.Element) *nodeHistory {
	n := &nodeHistory{state: state, of: map[string]*etree.Element{}, duplicates: map[string]bool{}}
	for e := range document.All(state, "lrm_resource") {
		id := document.ID(e)
		if n.of[id] == nil {
			n.of[id] = e
		} else {
			n.duplicates[id] = true
		}
	}
	return n
}

// mergeDuplicates merges resource histories that have the same ID. It copies the
// operations of each duplicate into the first history with that ID. The CIB manager does
// the same when it receives such a node_state.
func mergeDuplicates(state *etree.Element) {
	first := map[string]*etree.Element{}
	for e := range document.All(state, "lrm_resource") {
		id := document.ID(e)
		if into := first[id]; into != nil {
			merge(into, e)
		} else {
			first[id] = e
		}
	}
}

func merge(into, from *etree.Element) {
	for op := range document.Children(from, "lrm_rsc_op") {
		if same := document.ChildWith(into, "lrm_rsc_op", "id", document.ID(op)); same != nil {
			for _, a := range op.Attr {
				document.Set(same, a.FullKey(), a.Value)
			}
			continue
		}
		into.AddChild(op.Copy())
	}
}

// drop deletes all histories of the node.
func (n *nodeHistory) drop(cib *etree.Element) {
	dropHistory(cib, n.state)
	clear(n.of)
	clear(n.duplicates)
}

// resource returns the operation history of a resource on this node, and the call ID to use for the
// next operation. It creates the history if necessary.
func (n *nodeHistory) resource(name string, p *graph.Primitive) (history *etree.Element, call int) {
	for _, id := range []string{name, p.ID} {
		if e := n.of[id]; e != nil && !n.duplicates[id] {
			return e, nextCall(e)
		}
	}
	if e := n.of[p.ID]; e != nil {
		return e, 1 // call IDs restart at 1 for a duplicated history
	}
	lrm := document.Child(n.state, "lrm")
	if lrm == nil {
		lrm = document.Add(n.state, "lrm", "id", document.ID(n.state))
	}
	list := document.Child(lrm, "lrm_resources")
	if list == nil {
		list = document.Add(lrm, "lrm_resources")
	}
	attrs := []string{"id", p.ID, "class", p.Class, "provider", p.Provider, "type", p.Type}
	if p.Provider == "" {
		attrs = []string{"id", p.ID, "class", p.Class, "type", p.Type}
	}
	n.of[p.ID] = document.Add(list, "lrm_resource", attrs...)
	return n.of[p.ID], 1
}

func nextCall(h *etree.Element) int {
	call := 0
	for e := range document.Children(h, "") {
		if n, err := strconv.Atoi(document.Get(e, "call-id")); err == nil {
			call = max(call, n)
		}
	}
	return call + 1
}
