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

// This file handles displaced nodes. An absent node is displaced if an administrator changes its node ID or gives
// that ID to another machine. Fence devices identify a node by name, so the node's entry and state in the CIB must
// stay with the name. The DC therefore moves the entry and the state to the node's new ID. If the node has been
// left without an ID but still needs fencing, the DC assigns an unused ID to the node.

// firstSpareID is where the search for a spare ID begins. It is far above the IDs that administrators choose.
const firstSpareID = 4_000_000_000

// displacedNodes finds the absent nodes that the CIB stores under an outdated node ID. It returns a map from each
// outdated ID to the ID that the node should have.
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
		switch named := v.Peers.ByName(document.Get(state, "uname")); {
		case named != nil && named.Configured && !named.Ring:
			moves[id] = named.UUID()
		case named == nil && owner != nil && (v.MayRunAsMember(id) && v.Options.Bool("stonith-enabled") || hasOtherState(v, owner)):
			spare = nextSpareID(v, spare)
			moves[id] = strconv.FormatUint(spare, 10)
		}
	}
	for dropBlockedMove(v, moves) {
	}
	return moves
}

// The function "describes" reports whether a node_state that has the ID of node n really
// belongs to n, and not to an earlier machine with the same ID. Comparing the names is not
// enough: if n was renamed while it was running, n's controller keeps writing the old name.
func describes(v *view.Cluster, state *etree.Element, n *peer.Node) bool {
	hasStayed := n.Ring && !n.IsAway && document.Get(state, "in_ccm") == "true"
	return n.Name == "" || hasStayed || hasName(state, n) || hasName(v.NodeEntry(n.UUID()), n)
}

// hasOtherState reports whether the status section has a node_state with the name of node n. It is called when n's ID
// is already used by the node_state of a different machine. A result of true then means that n's own state is stored
// under an old ID. In that case, the other machine's state must be renumbered, to free the ID for n's state.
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

// dropBlockedMove deletes the first blocked entry from a map of node ID changes, and reports whether there was
// such an entry. An ID change is blocked if another node would still use the new ID.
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

// isMoving reports whether id is the old or the new ID in one of the pending node ID changes. The DC does not update
// the node_state with that ID until the change is done.
func isMoving(moves map[string]string, id string) bool {
	return moves[id] != "" || slices.Contains(slices.Collect(maps.Values(moves)), id)
}

// moveDisplacedNodes renumbers each node found by [displacedNodes], in one CIB write. It reports whether there
// were any such nodes.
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
		s.Log(step.Warn, "changing the ID of an absent node in the CIB because the node list has changed",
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
