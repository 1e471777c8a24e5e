// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
)

// modifyIfCurrent submits a conditional write that creates a resource with the given ID.
func (w *simCluster) modifyIfCurrent(n *node, id string, base *cib.Version) {
	n.asked[n.next+1] = id
	w.request(n, cib.Request{
		Op: cib.OpModifyIfCurrent, Base: base, Section: "resources", CanCreate: true,
		Data: fmt.Appendf(nil, `<primitive id=%q class="lsb" type="x"/>`, id),
	})
}

func (n *node) version() *cib.Version { return new(operation.VersionOf(n.core.Root())) }

// wantConditionalWrite checks that the write "x" was either acknowledged and applied, or refused without effect.
func (w *simCluster) wantConditionalWrite(applied bool) {
	w.t.Helper()
	if w.acked["x"] != applied {
		w.t.Errorf("acknowledged: %t, want %t", w.acked["x"], applied)
	}
	for _, n := range w.nodes {
		if n.core != nil && (has(n.core.Root(), "x") != applied || len(n.core.ops) > 0) {
			w.t.Errorf("node %d has %d unanswered writes and the CIB %s", n.id, len(n.core.ops), document.Compact(n.core.Root()))
		}
	}
}

func TestConditionalWriteNeedsUnchangedConfiguration(t *testing.T) {
	for name, tc := range map[string]struct {
		read    func(w *simCluster, n *node) *cib.Version
		applied bool
	}{
		"no change":  {applied: true, read: func(_ *simCluster, n *node) *cib.Version { return n.version() }},
		"no version": {read: func(*simCluster, *node) *cib.Version { return nil }},
		"another admin_epoch": {read: func(_ *simCluster, n *node) *cib.Version {
			base := n.version()
			base.AdminEpoch++
			return base
		}},
		"a status change": {applied: true, read: func(w *simCluster, n *node) *cib.Version {
			defer w.drain()
			w.request(w.nodes[1], cib.Request{Op: cib.OpModify, Section: "status", CanCreate: true, Data: []byte(`<node_state id="2"/>`)})
			return n.version()
		}},
		"an acknowledged write that the reader has yet to apply": {read: func(w *simCluster, n *node) *cib.Version {
			n.paused = true
			w.createResource(w.nodes[1])
			w.drainRunning()
			n.paused = false
			return n.version()
		}},
		"a merge that discards a configuration with the same epoch": {read: func(w *simCluster, n *node) *cib.Version {
			w.isolate(n)
			w.drain()
			w.commit(n, 1)
			w.commit(w.nodes[1], 1)
			defer w.healAndDrain()
			return n.version()
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRunningCluster(t, 3)
			w.modifyIfCurrent(w.nodes[0], "x", tc.read(w, w.nodes[0]))
			w.drain()
			w.wantConditionalWrite(tc.applied)
		})
	}
}

// This test checks that a conditional write is refused while the group has no established [term]. Without a term, an
// absent replica might have a newer configuration. The version in the request could then be outdated although it
// matches this replica's version.
func TestConditionalWriteFailsIfCIBMightBeOutdated(t *testing.T) {
	for name, fault := range map[string]func(w *simCluster){
		"no quorum": func(w *simCluster) { w.isolate(w.nodes[0]) },
		"quorum from nodes without a replica": func(w *simCluster) {
			w.kill(w.nodes[1])
			w.kill(w.nodes[2])
		},
	} {
		for _, inFlight := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/inFlight=%t", name, inFlight), func(t *testing.T) {
				w := newRunningCluster(t, 3)
				n := w.nodes[0]
				if inFlight {
					w.modifyIfCurrent(n, "x", n.version())
				}
				// Hold back any write that is in flight until the group has finished reacting to the fault.
				delayed := w.sent[n.id]
				w.sent[n.id] = nil
				fault(w)
				w.drain()
				w.sent[n.id] = delayed
				if !inFlight {
					w.modifyIfCurrent(n, "x", n.version())
					if len(w.sent[n.id]) > 0 {
						t.Error("the request was sent, although its origin knew that it would be refused")
					}
				}
				w.drain()
				w.wantConditionalWrite(false)
			})
		}
	}
}

func TestConditionalWriteFailsIfLocalDiskHasFailed(t *testing.T) {
	w := newRunningCluster(t, 3)
	n := w.nodes[0]
	n.diskFails = true
	w.createResource(w.nodes[1])
	w.drain(n)
	w.save(n)
	w.modifyIfCurrent(n, "x", n.version())
	w.drain(n)
	w.wantConditionalWrite(false)
}

// This test checks that all members make the same decision to accept or refuse a conditional write, whatever the
// timing of crashes and partitions. The simulation fails if a replica detects that its state differs from another
// replica's.
func TestReplicasAgreeOnConditionalWrites(t *testing.T) {
	applied := 0
	for seed := range seedCount() {
		w := newSimCluster(t, seed, 2+int(seed%4))
		w.lossy = true
		for _, n := range w.nodes {
			w.start(n)
		}
		var ids []string
		for i := range 4000 {
			w.step(true)
			if n := w.nodes[w.rng.IntN(len(w.nodes))]; n.core != nil && i%20 == 0 {
				ids = append(ids, fmt.Sprint("c", i))
				w.modifyIfCurrent(n, ids[len(ids)-1], n.version())
			}
		}
		w.healAndDrain()
		w.check(seed, true)
		for _, id := range ids {
			if w.acked[id] {
				applied++
			}
		}
	}
	if applied == 0 {
		t.Error("no conditional write was acknowledged")
	}
}
