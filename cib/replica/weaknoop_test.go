// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
)

// Node 1 acknowledges two writes while the other replicas are stopped, and then crashes. Nodes 2 and 3 form a major term
// without those writes. While the replica of node 3 is stopped again, node 2 accepts a write that changes nothing. The
// writes of node 1 conflict with nothing, so they should survive its return.
func TestWeakNoOpWriteKeepsTheWritesOfAnAbsentNode(t *testing.T) {
	withControl(t, "node 2 accepts a no-op write", func(t *testing.T, writes bool) {
		w := newSimCluster(t, 1, 3)
		w.quiet = true
		w.coldStart([]int{1, 2, 3}, 1, 2, 3)
		first, second, third := w.nodes[0], w.nodes[1], w.nodes[2]
		w.commit(first, 1)
		w.kill(second)
		w.kill(third)
		w.drain()
		w.commitOne(first)
		id := w.commitOne(first)
		if !w.acked[id] {
			t.Fatal("the weak write was not acknowledged")
		}
		w.crash(first)
		w.start(second)
		w.start(third)
		w.drain()
		w.kill(third)
		w.drain()
		if writes {
			w.request(second, cib.Request{Op: cib.OpDelete, Section: "resources", Data: []byte(`<primitive id="missing"/>`)})
			w.drain()
		}
		w.start(third)
		w.drain()
		w.start(first)
		w.drain()
		if !has(second.core.Root(), id) {
			t.Errorf("the acknowledged resource %s was lost", id)
		}
	})
}
