// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/messaging"
)

// noPartition is a partition that has no nodes.
const noPartition = -1

func (w *simCluster) countDeviceVotes(view *messaging.QuorumView, part int) {
	view.Flags = []string{"Qdevice"}
	view.DeviceVotes = w.deviceVotes
	view.ExpectedVotes += w.deviceVotes
	if w.tieBreaker(part) {
		view.TotalVotes += w.deviceVotes
	}
	view.Quorum = view.ExpectedVotes/2 + 1
	view.Quorate = view.TotalVotes >= view.Quorum
}

// voteFor makes the quorum device vote for a partition, and notifies all nodes.
func (w *simCluster) voteFor(part int) {
	w.tieBreaker = func(p int) bool { return p == part }
	for _, n := range w.nodes {
		if n.core != nil {
			w.post(n, &Quorum{View: w.quorumView(w.part[n.id])})
		}
	}
	w.drain()
}

// newDeviceCluster returns a cluster that holds a ticket. Its quorum device can make a single node quorate.
func newDeviceCluster(t *testing.T, size uint32) *simCluster {
	w := newRunningCluster(t, int(size))
	w.quiet, w.deviceVotes = true, size-1
	w.voteFor(0)
	w.setTicket(w.nodes[0], true)
	w.drain()
	return w
}

// revokeAloneAndCrash isolates node 1 and gives it the quorum device's vote. Node 1 then acknowledges a ticket
// revocation and loses power.
func (w *simCluster) revokeAloneAndCrash() {
	first := w.nodes[0]
	w.tieBreaker = func(p int) bool { return p == 1 }
	w.isolate(first)
	w.drain()
	first.asked[first.next+1] = "revocation"
	w.setTicket(first, false)
	w.drain()
	if !w.safe["revocation"] {
		w.t.Fatal("the revocation was not acknowledged with quorum")
	}
	w.crash(first)
	w.voteFor(noPartition)
}

func TestTicketIsDroppedWhenQuorumDeviceRestoresQuorum(t *testing.T) {
	for name, tc := range map[string]struct {
		size  uint32
		fault func(w *simCluster)
	}{
		"two nodes":                  {2, func(*simCluster) {}},
		"a majority of the replicas": {3, func(*simCluster) {}},
		"cibd restarts":              {2, func(w *simCluster) { w.killKeepingSnapshot(w.nodes[1])() }},
		"one of two cibds restarts":  {3, func(w *simCluster) { w.killKeepingSnapshot(w.nodes[1])() }},
		"the peer briefly returns without cibd": {2, func(w *simCluster) {
			w.part[1] = 0
			w.boot(w.nodes[0])
			w.drain()
			w.crash(w.nodes[0])
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newDeviceCluster(t, tc.size)
			w.revokeAloneAndCrash()
			tc.fault(w)
			w.drain()
			if !isGranted(w.nodes[1].core) {
				t.Fatal("the ticket is gone before quorum has returned")
			}
			w.voteFor(0)
			for _, n := range w.nodes[1:] {
				if !w.claimsToBeCurrent(n) {
					t.Errorf("node %d does not let its controller recover resources", n.id)
				}
				wantDropped(t, n, true, deviceVoteLost)
			}

			w.setTicket(w.nodes[1], true)
			w.voteFor(0)
			if !isGranted(w.nodes[1].core) {
				t.Error("a new grant is dropped too")
			}
		})
	}
}

// This test checks that a ticket stays granted while quorum changes, as long as the quorum device cannot have voted for
// another partition.
func TestTicketSurvivesHarmlessQuorumChanges(t *testing.T) {
	for name, fault := range map[string]func(w *simCluster, survivor *node){
		"the other nodes fail": func(*simCluster, *node) {},
		"the device was away before they failed": func(w *simCluster, _ *node) {
			w.voteFor(noPartition)
			w.voteFor(0)
		},
		"a split without any quorum has healed": func(w *simCluster, survivor *node) {
			w.voteFor(noPartition)
			w.isolate(survivor)
			w.drain()
			w.healAndDrain()
			w.voteFor(0)
		},
		"the quorum lease expires": func(w *simCluster, _ *node) {
			w.crash(w.nodes[1])
			w.stallRing(0)
		},
		"cibd restarts on the last node": func(w *simCluster, survivor *node) {
			w.crash(w.nodes[1])
			w.crash(w.nodes[2])
			w.drain()
			w.killKeepingSnapshot(survivor)()
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newDeviceCluster(t, 3)
			fault(w, w.nodes[0])
			for _, n := range w.nodes[1:] {
				w.drain()
				w.crash(n)
			}
			w.drain()
			wantDropped(t, w.nodes[0], false, deviceVoteLost)
		})
	}
}

// This test checks the conditions under which a joining node keeps a granted ticket. Node 1 has quorum and holds the
// ticket. Node 2 boots and receives the ticket from node 1, but has no quorum until it connects to the quorum device.
// Node 2 must keep the ticket if node 1 stays quorate until then. It must drop the ticket if node 1 fails or loses
// quorum first.
func TestNewMemberKeepsTicketFromQuoratePeer(t *testing.T) {
	for name, tc := range map[string]struct {
		fault   func(w *simCluster, first *node)
		dropped bool
	}{
		"node 1 keeps quorum": {func(*simCluster, *node) {}, false},
		"node 1 fails":        {func(w *simCluster, first *node) { w.tieBreaker = func(int) bool { return false }; w.crash(first) }, true},
		"node 1 loses quorum": {func(w *simCluster, _ *node) { w.voteFor(noPartition) }, true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newDeviceCluster(t, 3)
			first, second := w.nodes[0], w.nodes[1]
			w.crash(second)
			w.crash(w.nodes[2])
			w.drain()
			w.start(second)
			for _, ev := range second.inbox {
				if q, ok := ev.(*Quorum); ok {
					q.View.Quorate, q.View.TotalVotes = false, 2
				}
			}
			w.drain()
			tc.fault(w, first)
			w.drain()
			w.tieBreaker = func(int) bool { return true }
			w.post(second, &Quorum{View: w.quorumView(0)})
			w.drain()
			wantDropped(t, second, tc.dropped, deviceVoteLost)
		})
	}
}
