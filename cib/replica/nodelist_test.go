// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/messaging"
)

// coldStart powers everything off and starts the given nodes with the given node list.
func (w *simCluster) coldStart(list []int, up ...int) {
	w.t.Helper()
	w.powerOff()
	for _, n := range w.nodes {
		n.absent = true
	}
	for _, id := range list {
		w.nodes[id-1].absent = false
	}
	for _, id := range up {
		w.start(w.nodes[id-1])
	}
	w.drain()
}

// This test removes two nodes from the node list, and checks that they cannot roll back the configuration when they
// return. Nodes 2 and 3 fail. Node 1 is given a node list that contains only itself, and accepts writes. Nodes 2 and 3
// are repaired and boot once or twice with the old node list, but receive no writes. When all three nodes start
// together, node 1's configuration must win.
func TestRemovedNodesCannotRollBackConfiguration(t *testing.T) {
	for _, boots := range []int{1, 2} {
		t.Run(fmt.Sprint("boots ", boots), func(t *testing.T) {
			w := newRunningCluster(t, 3)
			all := []int{1, 2, 3}
			for range 2 {
				w.coldStart([]int{1}, 1)
				w.commit(w.nodes[0], 3)
			}
			for range boots {
				w.coldStart(all, 2, 3)
			}
			w.coldStart(all, all...)
			w.wantNothingLost()
		})
	}
}

// This test checks that acknowledged writes survive the reinstallation of one node. Nodes 1 and 2 acknowledge
// writes while node 3 is down. Node 1 is then removed from the node list for repair, and node 2 is reinstalled
// with an empty disk. Nodes 2 and 3 run without node 1, but receive no writes. When node 1 returns, the merge must
// keep the acknowledged writes, because two of the three nodes have kept their disks.
func TestAcknowledgedWritesSurviveNodeReinstallation(t *testing.T) {
	w := newRunningCluster(t, 3)
	w.crash(w.nodes[2])
	w.drain()
	w.commit(w.nodes[0], 3)
	w.powerOff()
	w.nodes[1].disk, w.nodes[1].mark = nil, Mark{}
	for range 2 {
		w.coldStart([]int{2, 3}, 2, 3)
	}
	w.coldStart([]int{1, 2, 3}, 1, 2, 3)
	w.wantNothingLost()
}

// This test checks that an outdated node cannot win a merge by being started with a node list that contains only
// itself. The node must not count as a majority. This holds even if its document contains an old write (write A) that
// was made without a majority.
//
// First, node 1 makes write A alone, with the vote of a quorum device. Nodes 2 and 3 return and receive write A. Node 3
// then misses further writes, and is started with a node list that contains only node 3. When all three nodes merge,
// the writes that node 3 missed must survive.
func TestOutdatedNodeCannotWinAMergeByShrinkingItsNodeList(t *testing.T) {
	w := newRunningCluster(t, 3)
	w.tieBreaker = func(int) bool { return true }
	w.crash(w.nodes[1])
	w.crash(w.nodes[2])
	w.drain()
	w.commit(w.nodes[0], 1)
	w.tieBreaker = nil
	w.healAndDrain()

	w.crash(w.nodes[2])
	w.drain()
	w.commit(w.nodes[0], 3)
	for range 2 {
		w.coldStart([]int{3}, 3)
	}
	w.coldStart([]int{1, 2, 3}, 1, 2, 3)
	w.wantNothingLost()
}

// This test checks that an acknowledged write survives in a cluster that has no node list (transport udp with
// expected_votes). Such a cluster can count its absent nodes from the missing votes, but cannot identify them. The
// smallest possible majority of the nodes receives the write, and the disk of one of those nodes is slow or full.
// After a power failure, a different majority starts. The size of the cluster never changes.
func TestAcknowledgedWriteSurvivesWithoutNodeList(t *testing.T) {
	for _, tc := range []struct {
		name          string
		before, after []int
		all           []int
		diskFails     bool
	}{
		{"five nodes and a slow disk", []int{1, 2, 3}, []int{3, 4, 5}, []int{1, 2, 3, 4, 5}, false},
		{"three nodes and a full disk", []int{1, 2}, []int{2, 3}, []int{1, 2, 3}, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			withControl(t, "no node list", func(t *testing.T, noList bool) {
				w := newRunningCluster(t, len(tc.all))
				w.quiet = true
				w.noNodeList = noList
				origin, shared := w.nodes[0], w.nodes[tc.after[0]-1]
				w.coldStart(tc.all, tc.before...)
				w.createResource(origin)
				id := origin.asked[origin.next]
				if tc.diskFails {
					shared.diskFails = true
					w.drain(shared)
					w.save(shared)
				}
				w.drain(shared)

				shared.diskFails = false
				w.coldStart(tc.all, tc.after...)
				w.commit(shared, 1)
				w.healAndDrain()
				w.wantKeptIfAcknowledged(id)
			})
		})
	}
}

func TestAbsentNodesAreInferredFromExpectedVotes(t *testing.T) {
	two := []messaging.Node{{ID: 1, Votes: 1, Member: true}, {ID: 2, Votes: 1, Member: true}}
	for name, tc := range map[string]struct {
		view messaging.QuorumView
		want string
	}{
		"no node list":  {messaging.QuorumView{Nodes: two, ExpectedVotes: 3, TotalVotes: 2}, "[0 1 2]"},
		"quorum device": {messaging.QuorumView{Nodes: two, ExpectedVotes: 3, TotalVotes: 3}, "[1 2]"},
		"absent node":   {messaging.QuorumView{Nodes: append(two, messaging.Node{ID: 3, Votes: 2}), ExpectedVotes: 4, TotalVotes: 2}, "[1 2 3]"},
	} {
		if got := fmt.Sprint(configuredNodes(tc.view)); got != tc.want {
			t.Errorf("%s: the nodes are %s, want %s", name, got, tc.want)
		}
	}
}
