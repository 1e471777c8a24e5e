// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"testing"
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

// Two of three nodes fail, and the third continues with a node list that contains only
// itself. The failed nodes are repaired, and boot once or twice with their old node list.
// They receive no new writes, so they must not roll back the third node's configuration.
func TestRemovedNodesCannotRollBackConfiguration(t *testing.T) {
	for _, boots := range []int{1, 2} {
		t.Run(fmt.Sprint("boots ", boots), func(t *testing.T) {
			w := newRunningCluster(t, 3, nil)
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

// Node 3 is down during some writes. Node 1 is then removed from the node list for repair,
// and node 2 is reinstalled with an empty disk. Nobody writes until node 1 is back. The
// writes must survive, because two of the three nodes kept their disks.
func TestAcknowledgedWritesSurviveNodeReinstallation(t *testing.T) {
	w := newRunningCluster(t, 3, nil)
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

// A node makes a write while it has quorum only through a quorum device. All three nodes
// later receive that write. Node 3 then misses further writes, and runs with a node list
// that contains only itself. The first write must not make node 3 count as a majority.
func TestStaleNodeCannotClaimMajority(t *testing.T) {
	w := newRunningCluster(t, 3, nil)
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
