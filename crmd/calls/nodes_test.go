// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package calls

import (
	"errors"
	"testing"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/messaging"
)

// This test checks that a call to remove a node is answered only after the removal message has been delivered to
// the controllers. The call must fail if, before the delivery, a controller leaves or the node that is being
// removed rejoins the ring.
func TestNodeRemovalWaitsForMessageDelivery(t *testing.T) {
	for name, tc := range map[string]struct {
		meanwhile func(*Book)
		want      error
	}{
		"nothing happens":     {func(*Book) {}, nil},
		"a controller leaves": {func(b *Book) { b.NodeGone(b.Peers.Get(2)) }, crmd.ErrNoNode},
		"the node returns": {func(b *Book) {
			n := b.Peers.Get(3)
			n.Name, n.Ring = "node3", true
		}, crmd.ErrInvalid},
	} {
		t.Run(name, func(t *testing.T) {
			v := view.New(view.DefaultConfig(1, "node1", func() string { return "id" }), step.Time{})
			v.Member = messaging.MemberID{Node: 1, Client: 1}
			b := New(v, nil)
			b.Call(step.RemoveNode{Token: 1, Node: "node3"})
			if out := v.Take(); len(out) != 1 {
				t.Fatalf("the call led to %+v, want only a message", out)
			}
			tc.meanwhile(b)
			b.RemovalDelivered("node3")
			out := v.Take()
			if len(out) != 1 {
				t.Fatalf("got %+v, want one reply", out)
			}
			if r, ok := out[0].(step.Reply); !ok || !errors.Is(r.Err, tc.want) {
				t.Errorf("got %+v, want a reply with the error %v", out[0], tc.want)
			}
		})
	}
}
