// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
)

// This test checks that an acknowledged deletion survives a merge, even if there was nothing to delete when the
// deletion was applied. Node 3 stores a new resource, and loses power before the other nodes have received the
// write. The administrator does not know whether the resource exists. After a fourth node has been added, the
// administrator sends a request to delete the resource. The resource must not reappear when node 3 returns.
func TestNoOpDeletionIsNotLostAfterANodeIsAdded(t *testing.T) {
	withControl(t, "a node is added", func(t *testing.T, grows bool) {
		w := newSimCluster(t, 1, 4)
		w.quiet = true
		first, origin, added := w.nodes[0], w.nodes[2], w.nodes[3]
		added.absent = grows
		for _, n := range w.nodes {
			if !n.absent {
				w.start(n)
			}
		}
		w.drain()
		w.commit(first, 1)
		w.kill(origin)
		w.start(origin)
		w.drain()

		w.request(origin, putResource("unwanted"))
		w.handle(origin, &Deliver{From: origin.member, Body: w.sent[origin.id][0]})
		w.save(origin)
		w.crash(origin)
		w.drain()
		if grows {
			w.start(added)
			w.drain()
		}
		first.asked[first.next+1] = "deletion"
		w.request(first, cib.Request{Op: cib.OpDelete, Section: "resources", Data: []byte(`<primitive id="unwanted"/>`)})
		w.drain()
		if !w.safe["deletion"] {
			t.Fatal("the deletion was not acknowledged with quorum")
		}
		w.powerOff()
		w.healAndDrain()
		if has(first.core.Root(), "unwanted") {
			t.Error("the deleted resource is back")
		}
	})
}
