// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import "testing"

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
			w := newRunningCluster(t, c.nodes, nil)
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
