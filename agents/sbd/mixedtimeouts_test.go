// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sbd

import (
	"testing"
	"time"
)

// This test checks that a node uses the timeouts on which a majority of the disks agree. One of three disks is
// replaced by a disk that is formatted with different timeouts. The node then boots, and the new disk is the first
// to answer. The node must still use the timeouts of the two original disks.
func TestNodeUsesTimeoutsFromMajorityOfDisks(t *testing.T) {
	for _, odd := range []Timeouts{{2 * second, 0, second, 4 * second}, {8 * second, 0, second, 16 * second}} {
		w := newSimCluster(1, 3)
		n := w.nodes[1]
		n.selfFence("reboot")
		w.disks[0] = image(odd)
		n.paths[1].delay, n.paths[2].delay = second/2, second/2
		n.boot()
		if w.advance(time.Minute); !n.runs || n.watcher.Timeouts() != DefaultTimeouts() {
			t.Fatalf("the node runs: %t; its timeouts are %+v", n.runs, n.watcher.Timeouts())
		}
		n.Pause()
		if err := w.deliver(Reset); err != nil || len(w.violations) > 0 {
			t.Error(err, w.violations)
		}
	}
}
