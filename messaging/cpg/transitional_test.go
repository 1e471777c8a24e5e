// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cpg

import (
	"testing"

	"github.com/quorate/quorate/messaging"
)

func TestMessagesAreMarkedTransitionalDuringRingChange(t *testing.T) {
	c := New(1)
	both := messaging.RingID{Rep: 1, Seq: 5}
	c.Regular(both, []messaging.NodeID{1, 2}, nil)
	c.Deliver(1, encodeSync(both, nil, []local{{client: 1, pid: 7, group: "shared"}, {client: 2, pid: 7, group: "own"}}))
	c.Deliver(2, encodeSync(both, nil, []local{{client: 1, pid: 7, group: "shared"}}))
	marked := func(client uint64) bool {
		t.Helper()
		actions := c.Deliver(1, encodeMcast(kindMcast, client, []byte("body")))
		return actions[0].(*Deliver).Event.(*messaging.Message).Transitional
	}
	if marked(1) {
		t.Error("a message is marked although no member was lost")
	}

	c.Transitional([]messaging.NodeID{1})
	if !marked(1) {
		t.Error("a message after the loss of a member is not marked")
	}
	if marked(2) {
		t.Error("a message is marked in a group that has lost no member")
	}

	actions := c.Regular(messaging.RingID{Rep: 1, Seq: 9}, []messaging.NodeID{1}, nil)
	c.Deliver(1, actions[0].(*Submit).Body)
	if marked(1) {
		t.Error("a message is marked after the loss was reported")
	}
}
