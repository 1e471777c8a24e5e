// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"slices"
	"testing"
)

func TestWriteFromNodeWithFailedDiskNeedsEnoughOtherDisks(t *testing.T) {
	for name, c := range map[string]struct {
		nodes, failed          int // the first nodes have the failed disks, and node 1 sends the write
		anyDisks, acknowledged bool
	}{
		"an administrator's write": {3, 1, false, false},
		"one disk of three":        {3, 1, true, true},
		"two disks of three":       {3, 2, true, false},
		"two disks of five":        {5, 2, true, true},
		"three disks of five":      {5, 3, true, false},
		"the only disk":            {1, 1, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRunningCluster(t, c.nodes)
			w.quiet, w.anyDisks = true, c.anyDisks
			for _, n := range w.nodes[:c.failed] {
				n.diskFails = true
			}
			first := w.nodes[0]
			for range 2 { // The disk is known to have failed only when the second write is sent.
				w.createResource(first)
				id := first.asked[first.next]
				w.drainWithFailingDisks()
				if w.acked[id] != c.acknowledged || len(first.core.waits) > 0 {
					t.Errorf("%s was acknowledged: %t, want %t; %d writes still wait", id, w.acked[id], c.acknowledged, len(first.core.waits))
				}
			}
		})
	}
}

func TestWriteWithAnyDisksSkipsOnlyHungDisksThatItCanDoWithout(t *testing.T) {
	for name, c := range map[string]struct {
		nodes        int
		hung         []int // indexes of the nodes whose disks never answer; the node with index 0 sends the write
		acknowledged bool
	}{
		"the own disk of three":  {3, []int{0}, true},
		"the next disk of three": {3, []int{1}, true},
		"two disks of three":     {3, []int{1, 2}, false},
		"the own and another":    {3, []int{0, 2}, false},
		"the own disk of two":    {2, []int{0}, true},
		"the other disk of two":  {2, []int{1}, true},
		"both disks":             {2, []int{0, 1}, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRunningCluster(t, c.nodes)
			w.quiet, w.anyDisks = true, true
			first := w.nodes[0]
			w.createResource(first)
			var hung []*node
			for _, i := range c.hung {
				hung = append(hung, w.nodes[i])
			}
			w.tickWithHungDisks(2*slowDiskTicks, hung...)
			if got := w.acked[first.asked[first.next]]; got != c.acknowledged {
				t.Errorf("the write was acknowledged: %t, want %t", got, c.acknowledged)
			}
		})
	}
}

// tickWithHungDisks lets time pass while the disks of the given nodes do not answer.
func (w *simCluster) tickWithHungDisks(ticks int, hung ...*node) {
	for range ticks {
		for range 20 {
			for _, n := range w.nodes {
				if n.core == nil {
					continue
				}
				w.run(n, -1)
				w.deliverNext(n)
				if !slices.Contains(hung, n) {
					w.save(n)
				}
			}
		}
		for _, n := range w.nodes {
			if n.core != nil {
				w.handle(n, &Tick{})
			}
		}
	}
}
