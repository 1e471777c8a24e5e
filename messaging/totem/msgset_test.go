// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"testing"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/totem/wire"
)

func TestMessageSetDistinguishesSequenceNumbersInSameSlot(t *testing.T) {
	s := newMsgSet(messaging.RingID{})
	s.put(1, []byte("first"), 1, false)
	if !s.has(1) || s.has(1+firstSlots) {
		t.Errorf("has(1) = %v and has(%d) = %v, want only the first", s.has(1), 1+firstSlots, s.has(1+firstSlots))
	}
}

// A member that has finished recovery can send a new message while this node is still recovering. This node must
// store that message with the new ring's messages, not with those of the old ring.
func TestNewRingMessageDuringRecovery(t *testing.T) {
	previous, next := messaging.RingID{Rep: 1, Seq: 4}, messaging.RingID{Rep: 1, Seq: 8}
	c := &Core{state: Recovery, cur: newMsgSet(previous), next: newMsgSet(next)}
	c.onMcast(&wire.Mcast{Ring: next, Seq: 1, Origin: 2}, []byte("packet"))
	if c.cur.has(1) || !c.next.has(1) {
		t.Errorf("the old ring has the message: %v; the new ring has it: %v", c.cur.has(1), c.next.has(1))
	}
}
