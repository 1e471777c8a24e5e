// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import "testing"

// This test checks that a write from a minor term survives even if another group has used the same term number before.
// While node 1 is cut off, nodes 3 to 5 establish a minor term. Node 2 joins them, and nodes 2 to 5 establish a major
// term. The disks of nodes 4 and 5 are then wiped, and both nodes join node 1. Nodes 1, 4 and 5 establish a second
// minor term, which gets the same number as the first minor term, and acknowledge a write. This write must survive the
// merge. No other write conflicts with it, and three of the five nodes have kept their disks.
func TestWriteSurvivesIfTwoPartitionsUseTheSameTermNumber(t *testing.T) {
	for name, collides := range map[string]bool{"the number was used before": true, "control: it was not": false} {
		t.Run(name, func(t *testing.T) {
			w := formWithout(t, 5)
			a, b, d, e := w.nodes[0], w.nodes[1], w.nodes[3], w.nodes[4]
			w.cutOff(a)
			if collides {
				w.cutOff(a, b)
			}
			w.start(e)
			w.drain()
			w.cutOff(a)
			for _, n := range []*node{d, e} {
				w.crash(n)
			}
			for _, n := range []*node{d, e} {
				n.disk, n.mark, w.part[n.id] = nil, Mark{}, w.part[a.id]
				w.start(n)
			}
			w.drain()
			id := w.commitOne(a)
			t.Logf("written in %v; the other side is in %v", a.core.record.Written.Term, b.core.record.Term)
			w.healAndDrain()
			if !has(a.core.Root(), id) {
				t.Errorf("the acknowledged write %s is lost", id)
			}
		})
	}
}
