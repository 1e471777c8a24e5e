// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
)

// This test checks that an acknowledged write survives even if one member is late in reporting an earlier loss of
// quorum. The ring stalls for longer than quorum.lease, so every node loses quorum and regains it without a membership
// change. Nodes 1 and 2 report both events. Only then does node 3 report its own loss of quorum. Node 3 then hangs.
// Nodes 1 and 2 acknowledge a write. After a power failure, node 3 starts first and accepts writes without quorum.
func TestAcknowledgedWriteSurvivesDelayedQuorumLossReport(t *testing.T) {
	withControl(t, "late report", func(t *testing.T, late bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		first, slow := w.nodes[0], w.nodes[2]
		report := func(n *node, quorate bool) {
			view := w.quorumView(0)
			view.Quorate = quorate
			w.handle(n, &Quorum{View: view})
			w.drain()
		}
		if !late {
			report(slow, false)
		}
		for _, quorate := range []bool{false, true} {
			for _, n := range w.nodes[:2] {
				report(n, quorate)
			}
		}
		if late {
			report(slow, false)
		}
		w.createResource(first)
		id := first.asked[first.next]
		slow.paused = true
		for range 20 {
			for _, n := range w.nodes[:2] {
				w.run(n, -1)
				w.deliverNext(n)
				w.save(n)
			}
		}
		if !w.safe[id] {
			t.Fatal("the write was not acknowledged")
		}

		w.powerOff()
		slow.paused = false
		w.start(slow)
		w.drain()
		w.commit(slow, 2)
		w.healAndDrain()
		w.wantKeptIfAcknowledged(id)
	})
}

// This test checks that a change survives a merge once it has been acknowledged in a minor term. Node 3 is
// isolated and makes the change without quorum. Meanwhile nodes 1 and 2 establish a later major term, but write
// nothing. Node 3 then gains quorum without a majority. A client repeats the request, which now changes nothing,
// and node 3 acknowledges it. Finally, all nodes restart and merge.
func TestAcknowledgedMinorityWriteSurvivesMerge(t *testing.T) {
	write := cib.Request{Op: cib.OpModify, Section: "resources", CanCreate: true, Data: []byte(`<primitive id="again" class="lsb" type="x"/>`)}
	retry := write
	retry.ID = "request"
	for name, tc := range map[string]struct {
		first, second cib.Request
		weak, early   bool
		want          bool
	}{
		"minor term":      {first: write, second: write, want: true},
		"before the term": {first: write, second: write, early: true, want: true},
		"weak standing":   {first: write, second: write, weak: true},
		"retry":           {first: retry, second: retry, want: true},
		"status only":     {first: write, second: cib.Request{Op: cib.OpDelete, XPath: "//node_state[@id='9']"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRunningCluster(t, 3)
			alone := w.nodes[2]
			w.isolate(alone)
			w.drain()
			w.request(alone, tc.first)
			w.drain()
			w.powerOff()
			w.tieBreaker = func(int) bool { return true }
			if tc.weak {
				w.part[1] = w.part[alone.id]
				w.boot(w.nodes[0])
			}
			w.start(alone)
			if !tc.early {
				w.drain()
			}
			alone.asked[alone.next+1] = "again"
			w.request(alone, tc.second)
			w.drain()
			// If some nodes in the ring run no replica, this replica might be outdated. In that case it must not
			// acknowledge the write or give the write a number ([stamp]).
			if got := w.safe["again"]; got == tc.weak {
				t.Fatalf("the second request was acknowledged: %t", got)
			}
			w.powerOff()
			w.healAndDrain()
			if got := has(alone.core.Root(), "again"); got != tc.want {
				t.Errorf("the change is in the merged document: %t", got)
			}
		})
	}
}
