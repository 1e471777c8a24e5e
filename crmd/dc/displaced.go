// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

// An administrator can renumber an absent node, or give its ID to another machine. What the CIB knows about the absent
// node must then stay with its name, because fence devices use the name. This file moves such a displaced node's entry
// and state to its new ID. A node that has no ID any more gets a spare one if it still has to be fenced.

// firstSpareID is where the search for a spare ID begins. It is far above the IDs that administrators choose.
const firstSpareID = 4_000_000_000

// displacedNodes maps the present ID of each displaced node to the ID that it should have.
func displacedNodes(v *view.Cluster) map[string]string {
	moves := map[string]string{}
	spare := uint64(firstSpareID)
	for state := range document.Children(document.Section(v.Root, "status"), "node_state") {
		id := document.ID(state)
		if document.Get(state, "in_ccm") == "" || document.Get(state, "remote_node") == "true" {
			continue
		}
		owner := v.Peers.ByUUID(id)
		if owner != nil && describes(v, state, owner) {
			continue
		}
		mayRun := document.Get(state, "expected") == "member" || v.Runs(id)
		switch named := v.Peers.ByName(document.Get(state, "uname")); {
		case named != nil && named.Configured && !named.Ring:
			moves[id] = named.UUID()
		case named == nil && owner != nil && (mayRun && v.Options.Bool("stonith-enabled") || hasOtherState(v, owner)):
			spare = nextSpareID(v, spare)
			moves[id] = strconv.FormatUint(spare, 10)
		}
	}
	for dropBlockedMove(v, moves) {
	}
	return moves
}

// describes reports whether a node_state belongs to the node that has its ID now. That includes a node that was
// renamed while it was running, whose controller keeps writing the former name.
func describes(v *view.Cluster, state *etree.Element, n *peer.Node) bool {
	hasStayed := n.Ring && !v.Record(n).Away() && document.Get(state, "in_ccm") == "true"
	return n.Name == "" || hasStayed || hasName(state, n) || hasName(v.NodeEntry(n.UUID()), n)
}

// hasOtherState reports whether a node has a state under its former ID. That state needs the node's new ID to be free.
func hasOtherState(v *view.Cluster, n *peer.Node) bool {
	return document.ChildWith(document.Section(v.Root, "status"), "node_state", "uname", n.Name) != nil
}

func nextSpareID(v *view.Cluster, after uint64) uint64 {
	for n := after + 1; ; n++ {
		if id := strconv.FormatUint(n, 10); v.Peers.ByUUID(id) == nil && v.NodeEntry(id) == nil && v.NodeState(id) == nil {
			return n
		}
	}
}

// dropBlockedMove removes one move whose destination stays occupied, and reports whether there was one.
func dropBlockedMove(v *view.Cluster, moves map[string]string) bool {
	taken := map[string]bool{}
	for _, from := range slices.Sorted(maps.Keys(moves)) {
		to := moves[from]
		if taken[to] || v.NodeState(to) != nil && moves[to] == "" {
			delete(moves, from)
			return true
		}
		taken[to] = true
	}
	return false
}

// isMoving reports whether a move begins or ends at an ID. The DC does not update the state with that ID meanwhile.
func isMoving(moves map[string]string, id string) bool {
	return moves[id] != "" || slices.Contains(slices.Collect(maps.Values(moves)), id)
}

// moveDisplacedNodes changes the IDs of all displaced nodes in one write, and reports whether there were any.
func (s *nodeStates) moveDisplacedNodes() bool {
	moves := displacedNodes(s.Cluster)
	if len(moves) == 0 {
		return false
	}
	next := document.Clone(s.Root)
	for entry := range document.Children(document.Section(next, "nodes"), "node") {
		if to := moves[document.ID(entry)]; to != "" {
			document.Set(entry, "id", to)
		}
	}
	for state := range document.Children(document.Section(next, "status"), "node_state") {
		to := moves[document.ID(state)]
		if to == "" {
			continue
		}
		s.Log(step.Warn, "moving the records of an absent node to another ID because the node list has changed",
			"node", document.Get(state, "uname"), "was", document.ID(state), "is", to)
		for _, e := range append(state.ChildElements(), state) {
			document.Set(e, "id", to)
		}
	}
	diff := patch.Make(s.Root, next)
	patch.IgnoreStatusVersion(diff, s.Root)
	s.writer.write("IDs of absent nodes", cib.Request{Op: cib.OpApplyPatch, Data: document.Compact(diff)})
	clear(s.written)
	return true
}

func hasName(e *etree.Element, n *peer.Node) bool {
	return strings.EqualFold(document.Get(e, "uname"), n.Name)
}
