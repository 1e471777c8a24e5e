// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
)

// This test checks that a retried request is executed again if a merge has discarded its first attempt. Node 3
// applies a write just as it is cut off, so the write is not acknowledged. Nodes 1 and 2 change the configuration
// and lose power. After they have returned and merged with node 3, the client sends the request again with the
// same ID. The retry must succeed and set the value.
func TestDiscardedChangeToRootElementCanBeRetried(t *testing.T) {
	withControl(t, "attribute of the root", func(t *testing.T, onRoot bool) {
		req := cib.Request{Op: cib.OpModify, ID: "once", Data: []byte(`<cib remote-tls-port="1234"/>`)}
		if !onRoot {
			req.Section, req.CanCreate, req.Data = "resources", true, []byte(`<primitive id="p" class="lsb" type="x"/>`)
		}
		w := newRunningCluster(t, 3)
		w.quiet = true
		origin := w.nodes[2]
		w.requestAs(origin, "first", req)
		w.handle(origin, &Deliver{From: origin.member, Body: w.sent[origin.id][0]})
		w.sent[origin.id] = nil
		w.isolate(origin)
		w.drain()
		w.request(w.nodes[0], cib.Request{Op: cib.OpBump})
		w.drain()
		w.crash(w.nodes[0])
		w.crash(w.nodes[1])
		w.healAndDrain()
		w.requestAs(origin, "retry", req)
		w.drain()
		if w.acked["first"] || !w.safe["retry"] {
			t.Fatalf("acknowledged: %v", w.acked)
		}
		if root := origin.core.Root(); !has(root, "p") && document.Get(root, "remote-tls-port") != "1234" {
			t.Error("the retry was acknowledged with quorum, but the value is not set")
		}
	})
}

// This test checks that a dampened attribute value does not overwrite a later update from another node. Node 1
// sets one of its attributes, and is cut off before the dampening delay has expired. A client on node 2 then sets
// the same attribute to another value. That later value must remain after node 1 has returned and its delay has
// expired.
func TestDampenedValueDoesNotOverwriteLaterUpdate(t *testing.T) {
	withControl(t, "the earlier value is still dampened", func(t *testing.T, pending bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		owner, peer := w.nodes[0], w.nodes[1]
		set := func(n *node, value string, delay time.Duration) {
			n.next++
			up := cib.AttrUpdate{Node: "node1", Name: "ready", Value: value, Dampen: delay}
			w.handle(n, &SetAttr{ID: n.next, Up: attrs.Update{NodeID: "1", AttrUpdate: up}})
			w.drain()
		}
		expire := func() {
			w.handle(owner, &TimerFired{Name: "ready"})
			w.drain()
		}
		set(owner, "earlier", 5*time.Second)
		if !pending {
			expire()
		}
		w.isolate(owner)
		w.drain()
		set(peer, "later", 0)
		w.healAndDrain()
		expire()
		if got := peer.core.Attrs("ready", "node1"); len(got) != 1 || got[0].Value != "later" {
			t.Errorf("the attribute is %v", got)
		}
	})
}
