// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/messaging"
)

// In the tests of this file, a disk stalls for 4 s during a membership change, and its node then loses power. The node
// later has quorum without the other disks. Those must therefore not have established a major term during the stall.

// stallDisks lets 4 s pass. The disks of the given nodes do not answer during that time if stalls is set.
func (w *simCluster) stallDisks(stalls bool, nodes ...*node) {
	if !stalls {
		nodes = nil
	}
	w.tickWithHungDisks(slowDiskTicks+2, nodes...)
}

// newPairAfterStalledJoin returns two nodes with a quorum device, 4 s after node 1 has rebooted and rejoined. The disk of
// node 2 has not answered since then if stalls is set.
func newPairAfterStalledJoin(t *testing.T, stalls bool) (w *simCluster, first, second *node) {
	w = newRunningCluster(t, 2)
	w.quiet, w.deviceVotes = true, 1
	w.voteFor(0)
	first, second = w.nodes[0], w.nodes[1]
	w.crash(first)
	w.drain()
	w.start(first)
	w.stallDisks(stalls, second)
	return w, first, second
}

// Both nodes lose power. Node 2 boots alone and is granted a ticket. It must keep the ticket when node 1 boots.
func TestTicketSurvivesReturnOfPeerAfterStalledDiskAndPowerLoss(t *testing.T) {
	withControl(t, "the disk stalls", func(t *testing.T, stalls bool) {
		w, first, second := newPairAfterStalledJoin(t, stalls)
		w.powerOff()
		w.start(second)
		w.drain()
		w.setTicket(second, true)
		w.drain()
		if !isGranted(second.core) {
			t.Fatal("the ticket is not granted before node 1 returns")
		}
		w.boot(first)
		w.drain()
		w.start(first)
		w.drain()
		if !isGranted(second.core) {
			t.Errorf("the return of node 1 has ended the grant: %q", second.log)
		}
	})
}

// Node 2 is reset, and node 1 is paused. Node 2 boots, gets the device's vote and writes to its status section. That
// section must win the merge when node 1 resumes.
func TestPausedPeerDoesNotSupplyStatusAfterStalledDiskAndReset(t *testing.T) {
	withControl(t, "the disk stalls", func(t *testing.T, stalls bool) {
		w, paused, second := newPairAfterStalledJoin(t, stalls)
		former := second.member
		w.request(paused, cib.Request{Op: cib.OpModify, HeldOnly: true, Data: []byte(`<cib have-quorum="1"/>`)})
		w.stallDisks(stalls, second)
		w.isolate(paused)
		paused.inbox = nil
		w.crash(second)
		w.start(second)
		w.drain()
		w.request(second, cib.Request{Op: cib.OpModify, Section: "status", CanCreate: true, Data: []byte(`<node_state id="remote1"/>`)})
		w.setTicket(second, true)
		w.drain()
		w.split(1)
		for _, ev := range paused.inbox {
			if view, ok := ev.(*View); ok {
				view.Change.Left = []messaging.MemberChange{{Member: former, Reason: messaging.ReasonNodeDown}}
			}
		}
		w.drain()
		if !has(second.core.Root(), "remote1") {
			t.Error("the outdated status section of the paused node has replaced that of the running node")
		}
	})
}

// checkWriteAfterStall sends node 1 a write while the disk of the first survivor may be stalled. After a power failure, only
// the survivors boot and acknowledge a write. That write must survive the return of the other nodes.
func checkWriteAfterStall(t *testing.T, w *simCluster, stalls bool, survivors ...*node) {
	t.Helper()
	first := w.nodes[0]
	w.createResource(first)
	w.stallDisks(stalls, survivors[0])
	if stalls && w.acked[first.asked[first.next]] {
		t.Fatal("the write during the stall was acknowledged")
	}
	w.powerOff()
	for _, n := range survivors {
		w.start(n)
	}
	w.drain()
	id := w.commitOne(survivors[0])
	w.healAndDrain()
	w.wantKeptIfAcknowledged(id)
}

// The disk of node 2 stalls while node 1 rejoins. Node 2 later gets the device's vote alone.
func TestWriteOfOneOfTwoNodesSurvivesStalledDiskAndPowerLoss(t *testing.T) {
	withControl(t, "the disk stalls", func(t *testing.T, stalls bool) {
		w, _, second := newPairAfterStalledJoin(t, stalls)
		checkWriteAfterStall(t, w, stalls, second)
	})
}

// Node 4 of four nodes fails, and the disk of node 3 stalls. Nodes 3 and 4 later get the device's vote.
func TestWriteOfTwoOfFourNodesSurvivesStalledDiskAndPowerLoss(t *testing.T) {
	withControl(t, "the disk stalls", func(t *testing.T, stalls bool) {
		w := newRunningCluster(t, 4)
		w.quiet, w.deviceVotes = true, 1
		w.voteFor(0)
		w.crash(w.nodes[3])
		checkWriteAfterStall(t, w, stalls, w.nodes[2], w.nodes[3])
	})
}
