// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"slices"

	"github.com/quorate/quorate/messaging"
)

// unnamedNode stands for a configured node whose ID is unknown. If corosync.conf has no node list, the
// ring knows the absent nodes only by their votes. A list of configured nodes has one such entry for each
// of them, so that its length is always the size of the cluster.
const unnamedNode messaging.NodeID = 0

// maxUnnamed bounds the unnamed nodes in a list. No ring is large enough to outnumber them.
const maxUnnamed = 1024

// configuredNodes returns the nodes of the cluster. Unless the view names the absent nodes, each missing
// vote counts as one node. That overestimates the cluster if a node has several votes or a quorum device
// does not vote, which is safe: a majority of the estimate is also a majority of the real nodes.
func configuredNodes(view messaging.QuorumView) []messaging.NodeID {
	var nodes []messaging.NodeID
	namesAbsent := slices.ContainsFunc(view.Nodes, func(n messaging.Node) bool { return !n.Member })
	if !namesAbsent && view.ExpectedVotes > view.TotalVotes {
		nodes = slices.Repeat([]messaging.NodeID{unnamedNode}, int(min(view.ExpectedVotes-view.TotalVotes, maxUnnamed)))
	}
	for _, n := range view.Nodes {
		nodes = append(nodes, n.ID)
	}
	return nodes
}

// countAmong returns how many of the configured nodes are present. A present node that the list does not
// name takes the place of an unnamed one.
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

// countIn returns the number of nodes that are in both of its arguments.
func countIn(list, set []messaging.NodeID) int {
	n := 0
	for _, id := range list {
		if slices.Contains(set, id) {
			n++
		}
	}
	return n
}
