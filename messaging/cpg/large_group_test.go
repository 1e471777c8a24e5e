// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cpg

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit"
	"github.com/quorate/quorate/messaging"
)

// This test checks that a node with many clients causes only one membership change when the node joins or leaves
// the ring. The node has the maximum number of clients, and all of them are in one group. Computing the change
// must not take so long that the token would time out.
func TestNodeWithManyClientsCausesOneMembershipChange(t *testing.T) {
	c := New(1)
	deliverDuringSync := func(as []Action) []byte { return as[len(as)-1].(*Submit).Body }
	own := deliverDuringSync(c.Regular(messaging.RingID{Rep: 1, Seq: 5}, []messaging.NodeID{1}, nil))
	c.Deliver(1, own)
	join, err := c.Join(1, 10, "all")
	if err != nil {
		t.Fatal(err)
	}
	c.Deliver(1, join)
	locals := make([]local, MaxLocal)
	for i := range locals {
		locals[i] = local{client: uint64(i + 1), pid: 7, group: "all"}
	}
	changes := func(as []Action) (out []*messaging.ConfigChange) {
		for _, a := range as {
			if d, ok := a.(*Deliver); ok {
				out = append(out, d.Event.(*messaging.ConfigChange))
			}
		}
		return out
	}
	begin := testkit.Worked(t)
	two := messaging.RingID{Rep: 1, Seq: 9}
	c.Transitional([]messaging.NodeID{1})
	own = deliverDuringSync(c.Regular(two, []messaging.NodeID{1, 2}, nil))
	c.Deliver(1, own)
	came := changes(c.Deliver(2, encodeSync(two, nil, locals)))
	if len(came) != 1 || len(came[0].Joined) != MaxLocal || len(came[0].Members) != MaxLocal+1 {
		t.Fatalf("%d changes when the node joined", len(came))
	}
	c.Transitional([]messaging.NodeID{1})
	own = deliverDuringSync(c.Regular(messaging.RingID{Rep: 1, Seq: 13}, []messaging.NodeID{1}, nil))
	went := changes(c.Deliver(1, own))
	if len(went) != 1 || len(went[0].Left) != MaxLocal || fmt.Sprint(went[0].Members) != "[{1 1}]" {
		t.Fatalf("%d changes when the node left", len(went))
	}
	if d := testkit.Worked(t) - begin; d > 500*time.Millisecond {
		t.Errorf("it took %v", d)
	}
}
