// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import "testing"

// startOutdatedReplica creates a cluster in which node 1 has missed writes and is the first to start
// after a power failure. Node 2 then joins the ring and provides quorum, but does not start its replica
// yet.
func startOutdatedReplica(t *testing.T) (w *simCluster, outdated *node) {
	t.Helper()
	w = newRunningCluster(t, 3)
	outdated = w.nodes[0]
	w.isolate(outdated)
	w.drain()
	w.commit(w.nodes[1], 2)
	w.powerOff()
	w.part[outdated.id] = w.part[w.nodes[1].id]
	w.start(outdated)
	w.drain()
	w.boot(w.nodes[1])
	w.drain()
	return w, outdated
}

func TestOutdatedReplicaLosesNoAcknowledgedWrite(t *testing.T) {
	w, outdated := startOutdatedReplica(t)
	w.createResource(outdated)
	id := outdated.asked[outdated.next]
	w.drain()
	w.healAndDrain()
	w.wantKeptIfAcknowledged(id)
}

func TestWriteFailsIfMissingReplicasDoNotJoin(t *testing.T) {
	w, outdated := startOutdatedReplica(t)
	w.createResource(outdated)
	id := outdated.asked[outdated.next]
	w.drain()
	for range outdatedTicks {
		w.handle(outdated, &Tick{})
	}
	if w.acked[id] || len(outdated.core.waits) > 0 {
		t.Errorf("acknowledged: %t, waiting writes: %d; want an error", w.acked[id], len(outdated.core.waits))
	}
}
