// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// killKeepingSnapshot takes a snapshot of a node's replica and kills the node's cibd. It returns a function that
// restarts cibd from that snapshot.
func (w *simCluster) killKeepingSnapshot(n *node) (restart func()) {
	snapshot := n.core.Snapshot().Encode()
	w.kill(n)
	return func() {
		w.start(n)
		n.core = Start(Config{Root: document.Clone(n.disk), Mark: n.mark, Seed: "restart", Snapshot: snapshot, SnapshotAge: time.Second})
		w.drain()
	}
}

// waitForOthers sends ticks to a restarted replica until it stops waiting for the other members of its
// former group.
func (w *simCluster) waitForOthers(n *node) {
	for range ticketWaitTicks {
		w.handle(n, &Tick{})
		w.drain()
	}
}

// wantDropped checks that a node has lost the ticket and logged the reason. If dropped is false, it
// checks that the node still has the ticket and has reported no loss.
func wantDropped(t *testing.T, n *node, dropped bool, reason string) {
	t.Helper()
	if isGranted(n.core) == dropped {
		t.Errorf("node %d: granted is %t", n.id, dropped)
	}
	if slices.Contains(n.log, fmt.Sprint([]any{"ticket", "main", "reason", reason})) != dropped {
		t.Errorf("node %d: dropped is %t, but the log has %q", n.id, dropped, n.log)
	}
}

func newPairWithTicket(t *testing.T) *simCluster {
	w := newRunningCluster(t, 2)
	w.quiet = true
	w.tieBreaker = func(int) bool { return true }
	w.setTicket(w.nodes[0], true)
	w.drain()
	return w
}

// This test checks that a restarted cibd drops a ticket, and logs the reason, if the ring changed while cibd was
// down. In a two_node cluster, node 1's cibd dies. Node 2 loses power before that cibd has restarted. Node 1
// cannot rule out that the cluster has split and that node 2 has revoked the ticket.
func TestTicketIsDroppedIfThePeerFailsWhileTheCIBDaemonIsDown(t *testing.T) {
	withControl(t, "the ring changes during the restart", func(t *testing.T, during bool) {
		w := newPairWithTicket(t)
		survivor, lost := w.nodes[0], w.nodes[1]
		if !during {
			w.crash(lost)
			w.drain()
		}
		restart := w.killKeepingSnapshot(survivor)
		if during {
			w.crash(lost)
		}
		restart()
		w.waitForOthers(survivor)
		wantDropped(t, survivor, during, ringChanged)
	})
}

// This test checks that once the cluster has reported a ticket as not granted, no snapshot can
// bring the grant back. That would be unsafe, because an administrator might have granted the
// ticket to another site in the meantime.
//
// In the test, cibd dies first on node 1 and then on node 2, while the ring stays unchanged.
// Node 1's cibd restarts, waits ten seconds for node 2, and drops the ticket. Only then does
// node 2's cibd restart. Node 2 has the more recent snapshot, but must drop the ticket too.
func TestLateReplicaCannotBringBackADroppedTicket(t *testing.T) {
	withControl(t, "node 2 is late", func(t *testing.T, late bool) {
		w := newPairWithTicket(t)
		first, second := w.nodes[0], w.nodes[1]
		restartFirst := w.killKeepingSnapshot(first)
		w.drain()
		restartSecond := w.killKeepingSnapshot(second)
		restartFirst()
		if late {
			w.waitForOthers(first)
		}
		restartSecond()
		wantDropped(t, first, late, replicasAbsent)
		wantDropped(t, second, late, otherStatus)
	})
}

func TestTicketSurvivesSlowRestartOfAllReplicas(t *testing.T) {
	w := newPairWithTicket(t)
	first, second := w.nodes[0], w.nodes[1]
	restartFirst, restartSecond := w.killKeepingSnapshot(first), w.killKeepingSnapshot(second)
	restartFirst()
	for range ticketWaitTicks - 1 {
		w.handle(first, &Tick{})
		w.drain()
	}
	restartSecond()
	wantDropped(t, first, false, replicasAbsent)
	wantDropped(t, second, false, otherStatus)
}

func TestRestartedReplicaDoesNotDelayRunningReplicas(t *testing.T) {
	w := newRunningCluster(t, 3)
	w.quiet = true
	w.setTicket(w.nodes[0], true)
	w.drain()
	restart := w.killKeepingSnapshot(w.nodes[0])
	w.kill(w.nodes[1])
	restart()
	if mode := w.nodes[0].core.Mode(); mode != ModeReady || !isGranted(w.nodes[0].core) {
		t.Errorf("the mode is %s, and granted is %t", mode, isGranted(w.nodes[0].core))
	}
}

func TestDroppedTicketIsLoggedAfterAllNodesReboot(t *testing.T) {
	withControl(t, "both nodes reboot", func(t *testing.T, both bool) {
		w := newPairWithTicket(t)
		if both {
			w.crash(w.nodes[1])
		}
		w.crash(w.nodes[0])
		w.healAndDrain()
		wantDropped(t, w.nodes[0], both, noSnapshot)
	})
}

func TestDroppedTicketIsLoggedIfSnapshotIsTooOld(t *testing.T) {
	w := newPairWithTicket(t)
	n := w.nodes[0]
	snapshot := n.core.Snapshot().Encode()
	w.kill(n)
	w.kill(w.nodes[1])
	w.start(n)
	n.core = Start(Config{Root: document.Clone(n.disk), Mark: n.mark, Seed: "restart", Snapshot: snapshot, SnapshotAge: 2 * MaxSnapshotAge})
	w.drain()
	wantDropped(t, n, true, oldSnapshot)
}

// This test checks that a node logs a message when a merge drops its ticket. A two_node
// cluster splits, and each node is granted a different ticket. The merge keeps the status
// section of only one node, so the other node must log the loss of its ticket.
func TestMergeLogsDroppedTicket(t *testing.T) {
	w := newRunningCluster(t, 2)
	w.quiet = true
	w.tieBreaker = func(int) bool { return true }
	w.isolate(w.nodes[1])
	w.drain()
	w.setTicket(w.nodes[1], true)
	data := []byte(`<tickets><ticket_state id="other" granted="true"/></tickets>`)
	w.request(w.nodes[0], cib.Request{Op: cib.OpModify, Section: "status", CanCreate: true, Data: data})
	w.drain()
	w.healAndDrain()
	loser, ticket := w.nodes[1], "main"
	if isGranted(loser.core) {
		loser, ticket = w.nodes[0], "other"
	}
	if !slices.Contains(loser.log, fmt.Sprint([]any{"ticket", ticket, "reason", otherStatus})) {
		t.Errorf("ticket %s is gone, but the log has %q", ticket, loser.log)
	}
}
