// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
)

// formWithout returns a cluster whose last node is configured but has never been started.
func formWithout(t *testing.T, nodes int) *simCluster {
	w := newSimCluster(t, 1, nodes)
	w.quiet = true
	for _, n := range w.nodes[:nodes-1] {
		w.start(n)
	}
	w.drain()
	w.commit(w.nodes[0], 1)
	return w
}

// trustsCIB reports whether a controller on the node would be told that its CIB is current.
func (w *simCluster) trustsCIB(n *node) bool {
	w.drain()
	delete(w.acked, "sync")
	n.asked[n.next+1] = "sync"
	w.request(n, cib.Request{Op: cib.OpSync, HeldOnly: true})
	w.drain()
	return w.acked["sync"]
}

// In each case, the first and the last of three nodes end up together while the second is down. The last node's
// disk has never been in a major term, or has forgotten it.
func TestNewcomerCompletesAMajorityOnlyIfNoWriteCanBeMissing(t *testing.T) {
	for name, tc := range map[string]struct {
		history func(w *simCluster, a, b, c *node)
		trusted bool
	}{
		"it joins for the first time": {trusted: true, history: func(*simCluster, *node, *node, *node) {}},
		"the others have restarted in turn": {trusted: true, history: func(w *simCluster, a, b, _ *node) {
			for _, n := range []*node{a, b} {
				w.crash(n)
				w.start(n)
				w.drain()
			}
		}},
		"it has been in a major term": {history: func(w *simCluster, a, b, c *node) {
			w.start(c)
			w.drain()
			w.isolate(a)
			w.drain()
			w.commit(b, 1)
			w.crash(c)
		}},
		"it has run with the second node while the first was down": {history: func(w *simCluster, a, b, c *node) {
			w.crash(a)
			w.start(c)
			w.drain()
			w.commit(b, 1)
			w.crash(c)
			w.crash(b)
			w.start(a)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := formWithout(t, 3)
			a, b, c := w.nodes[0], w.nodes[1], w.nodes[2]
			tc.history(w, a, b, c)
			w.crash(b)
			w.drain()
			c.disk, c.mark, w.part[c.id] = nil, Mark{}, w.part[a.id]
			w.start(c)
			for _, n := range []*node{a, c} {
				if got := w.trustsCIB(n); got != tc.trusted {
					t.Errorf("node %d trusts its CIB: %t, want %t", n.id, got, tc.trusted)
				}
			}
		})
	}
}

func TestRunningNewcomerCompletesAMajorityWithEitherVoter(t *testing.T) {
	w := formWithout(t, 3)
	a, b, c := w.nodes[0], w.nodes[1], w.nodes[2]
	w.crash(a)
	w.start(c)
	w.drain()
	w.commit(b, 1)
	w.crash(b)
	w.start(a)
	if !w.trustsCIB(a) || !w.trustsCIB(c) {
		t.Error("the nodes do not trust their CIB, although the newcomer has kept every write")
	}
}

// Two of four nodes cannot have acknowledged a write by themselves, but three of five can.
func TestSurvivorsTrustTheirCIBAfterRemovalsOnlyIfTheyAreHalfOfTheVoters(t *testing.T) {
	for nodes, trusted := range map[int]bool{4: true, 5: false} {
		w := newRunningCluster(t, nodes, nil)
		w.quiet = true
		lost := w.nodes[2:]
		for _, n := range lost {
			w.crash(n)
		}
		w.drain()
		for _, n := range lost[1:] {
			n.absent = true
		}
		w.split(1)
		if got := w.trustsCIB(w.nodes[0]); got != trusted {
			t.Errorf("two of %d voters trust their CIB: %t, want %t", nodes, got, trusted)
		}
	}
}
