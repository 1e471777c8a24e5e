// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"slices"

	"github.com/quorate/quorate/messaging"
)

// unnamedNode is a placeholder for a configured node whose ID is unknown. If corosync.conf has no node list,
// absent nodes can be counted from the missing votes, but not identified. A list of configured nodes has one
// placeholder for each absent node, so that the length of the list is the size of the cluster.
const unnamedNode messaging.NodeID = 0

// maxUnnamed limits the number of placeholders for unidentified nodes ([unnamedNode]) in a node list. If more nodes
// than this are absent, the list understates the size of the cluster. The shorter list cannot produce a false majority:
// a ring always has fewer than maxUnnamed nodes, so the placeholders still outnumber the nodes that are present.
const maxUnnamed = 1024

// configuredNodes returns the nodes of the cluster. If the quorum view does not name the absent nodes, their
// number is estimated from the votes. The function subtracts the votes of the members and of the quorum device
// from the expected votes, and counts each remaining vote as one absent node. The estimate is too high if an
// absent node has several votes. That error is safe, because it only makes a majority harder to reach.
func configuredNodes(view messaging.QuorumView) []messaging.NodeID {
	var nodes []messaging.NodeID
	namesAbsent := slices.ContainsFunc(view.Nodes, func(n messaging.Node) bool { return !n.Member })
	explained := max(view.TotalVotes, memberVotes(view)+view.DeviceVotes)
	if !namesAbsent && view.ExpectedVotes > explained {
		nodes = slices.Repeat([]messaging.NodeID{unnamedNode}, int(min(view.ExpectedVotes-explained, maxUnnamed)))
	}
	for _, n := range view.Nodes {
		nodes = append(nodes, n.ID)
	}
	return nodes
}

// countAmong returns how many of the configured nodes are present. If the configured list has [unnamedNode]
// placeholders, each placeholder can stand for one present node that the list does not name.
func countAmong(present, configured []messaging.NodeID) int {
	unnamed := countIn(configured, []messaging.NodeID{unnamedNode})
	return min(len(present), countIn(present, configured)+unnamed)
}

// sameCluster reports whether two lists of configured nodes may describe the same nodes.
func sameCluster(a, b []messaging.NodeID) bool {
	named := slices.DeleteFunc(slices.Clone(a), func(id messaging.NodeID) bool { return id == unnamedNode })
	return len(a) == len(b) && countAmong(named, b) == len(named)
}

func nodesOf(members []messaging.MemberID) []messaging.NodeID {
	nodes := make([]messaging.NodeID, len(members))
	for i, m := range members {
		nodes[i] = m.Node
	}
	return slices.Compact(nodes)
}

// countIn counts the entries of the first list that also occur in the second list.
func countIn(list, set []messaging.NodeID) int {
	n := 0
	for _, id := range list {
		if slices.Contains(set, id) {
			n++
		}
	}
	return n
}
