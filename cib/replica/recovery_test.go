// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// Each test in this file runs one fixed sequence of faults.

// newRunningCluster returns a simulated cluster in which all nodes have stored one acknowledged
// write.
func newRunningCluster(t *testing.T, nodes int) *simCluster {
	w := newSimCluster(t, 1, nodes)
	w.healAndDrain()
	w.commit(w.nodes[0], 1)
	return w
}

// drain runs the nodes until they are idle. The arguments are nodes whose disks hang; drain does not complete
// their disk writes.
func (w *simCluster) drain(hanging ...*node) {
	for moved := true; moved; {
		moved = false
		for _, n := range w.nodes {
			if n.core == nil {
				continue
			}
			stores := len(n.saves) > 0 && !slices.Contains(hanging, n)
			moved = moved || len(n.inbox) > 0 || len(w.sent[n.id]) > 0 || stores
			w.run(n, -1)
			w.deliverNext(n)
			if stores {
				w.save(n)
			}
		}
	}
}

// commit makes writes on a node and expects them to be acknowledged.
func (w *simCluster) commit(n *node, writes int) {
	w.t.Helper()
	for range writes {
		w.createResource(n)
		w.drain()
		if !w.acked[n.asked[n.next]] {
			w.t.Fatalf("write %s was not acknowledged", n.asked[n.next])
		}
	}
}

// isolate separates one node from the others.
func (w *simCluster) isolate(n *node) {
	before := w.memberships()
	w.ring++
	w.part[n.id] = 1
	w.announceMembership(0, before)
	w.announceMembership(1, before)
}

// splitDuringWrites sends a write on each node of a two-node cluster, and splits the cluster when each node has applied
// only its own write. This can happen in a real cluster. Just before a membership change, the ring can lose one message
// and still deliver the messages that follow it.
func (w *simCluster) splitDuringWrites() {
	for _, n := range w.nodes {
		w.createResource(n)
		w.handle(n, &Deliver{From: n.member, Body: w.sent[n.id][0]})
		w.sent[n.id] = nil
	}
	w.isolate(w.nodes[1])
}

func TestDiscardedWriteIsNeverAcknowledged(t *testing.T) {
	w := newRunningCluster(t, 2)
	w.splitDuringWrites()
	w.healAndDrain()
	if lost := w.lostWrites(); len(lost) > 0 {
		t.Errorf("acknowledged, but not in the document: %v", lost)
	}
}

func TestMergeBacksUpDiscardedWrite(t *testing.T) {
	w := newRunningCluster(t, 2)
	w.tieBreaker = func(int) bool { return true } // two_node
	w.splitDuringWrites()
	w.drain()
	if len(w.acked) != 3 {
		t.Fatalf("acknowledged: %v, want the writes of both sides", w.acked)
	}
	w.healAndDrain()
	if missing := w.unsavedWrites(); len(missing) > 0 {
		t.Errorf("discarded without being saved: %v", missing)
	}
}

func TestRetryReappliesDiscardedWrite(t *testing.T) {
	w := newRunningCluster(t, 3)
	alone := w.nodes[2]
	send := func() {
		alone.next++
		data := []byte(`<primitive id="repeated" class="lsb" type="x"/>`)
		w.handle(alone, &Write{ID: alone.next, Req: cib.Request{Op: cib.OpCreate, Section: "resources", Data: data, ID: "x"}})
	}
	w.isolate(alone)
	w.drain()
	send() // the client does not get this answer
	w.commit(w.nodes[0], 1)
	w.crash(w.nodes[0])
	w.crash(w.nodes[1])
	w.healAndDrain() // the configuration comes from the majority, the status from the node that kept running

	alone.asked[alone.next+1] = "repeated"
	send()
	w.drain()
	if !w.safe["repeated"] || len(w.lostWrites()) > 0 {
		t.Errorf("acknowledged: %v, not in the document: %v", w.safe, w.lostWrites())
	}
}

func TestHangingDiskDoesNotBlockWritesForever(t *testing.T) {
	for _, restart := range []bool{false, true} {
		t.Run(fmt.Sprint("during a proposal ", restart), func(t *testing.T) {
			w := newRunningCluster(t, 2)
			origin, hanging := w.nodes[0], w.nodes[1]
			if restart {
				w.crash(origin)
				w.start(origin)
			}
			w.createResource(origin)
			for range 25 * time.Second / TickEvery {
				w.drain(hanging)
				for _, n := range w.nodes {
					if n.core.Waiting() {
						w.handle(n, &Tick{})
					}
				}
			}
			if !w.acked[origin.asked[origin.next]] {
				t.Fatal("the write still waits for the disk of the other node")
			}
			w.createResource(origin)
			w.drain(hanging)
			if !w.acked[origin.asked[origin.next]] {
				t.Error("the next write waits again")
			}
			w.healAndDrain()
			w.check(1, false)
		})
	}
}

func TestSurvivorKeepsCIBWhenFencedPeerRejoins(t *testing.T) {
	w := newRunningCluster(t, 2)
	w.tieBreaker = func(int) bool { return true } // two_node
	survivor, fenced := w.nodes[0], w.nodes[1]
	w.isolate(fenced)
	w.drain()
	w.commit(fenced, 2)
	w.crash(fenced)
	w.commit(survivor, 1)
	w.split(1)
	w.boot(fenced)
	w.drain()
	w.healAndDrain()
	if !has(fenced.core.Root(), survivor.asked[survivor.next]) {
		t.Error("the configuration of the fenced node replaced that of the survivor")
	}
}

func TestWriteDuringPeerOutageSurvivesMerge(t *testing.T) {
	w := newRunningCluster(t, 2)
	first, second := w.nodes[0], w.nodes[1]
	w.powerOff()
	w.healAndDrain()
	w.createResource(second)
	w.handle(second, &Deliver{From: second.member, Body: w.sent[second.id][0]})
	w.save(second) // only the second node has the write, so it is not acknowledged
	w.kill(second)
	w.drain()
	w.commit(first, 1)
	w.powerOff()
	w.healAndDrain()
	if !has(second.core.Root(), first.asked[first.next]) {
		t.Error("the later write is lost")
	}
}

// withControl runs a scenario twice: once without the condition under test, as a control, and once
// with it.
func withControl(t *testing.T, ingredient string, scenario func(t *testing.T, with bool)) {
	t.Run("control", func(t *testing.T) { scenario(t, false) })
	t.Run(ingredient, func(t *testing.T) { scenario(t, true) })
}

// wantKeptIfAcknowledged fails the test if a write was acknowledged to the client but is missing
// from the document.
func (w *simCluster) wantKeptIfAcknowledged(id string) {
	w.t.Helper()
	if w.acked[id] && !has(w.nodes[0].core.Root(), id) {
		w.t.Errorf("write %s was acknowledged by a node with quorum and is lost", id)
	}
}
