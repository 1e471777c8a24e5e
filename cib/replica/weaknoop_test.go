// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
)

// This test checks that a no-op write does not make its document win a merge against real changes. All writes in the
// test are weak writes (see stamp.Weak).
//
// Node 1 acknowledges writes A and B while the replicas of nodes 2 and 3 are down. Node 1 then crashes. Nodes 2 and 3
// establish a major term without A and B. Node 3's replica goes down again, and node 2 accepts write C, which changes
// nothing. Writes A and B must survive when node 1 returns, because no other change conflicts with them.
func TestNoOpWriteDoesNotOverrideRealChanges(t *testing.T) {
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
