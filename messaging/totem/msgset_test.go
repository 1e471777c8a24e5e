// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"testing"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/totem/wire"
)

// This test checks that a msgSet does not confuse two sequence numbers that map to the same slot of its buffer.
func TestMessageSetHandlesCollidingSequenceNumbers(t *testing.T) {
	s := newMsgSet(messaging.RingID{})
	s.put(1, []byte("first"), 1, false)
	if !s.has(1) || s.has(1+firstSlots) {
		t.Errorf("has(1) = %v and has(%d) = %v, want only the first", s.has(1), 1+firstSlots, s.has(1+firstSlots))
	}
}

// This test checks that a node in the recovery state stores a message from the new ring separately from the
// messages of the old ring. Such a message can arrive because another member might finish recovery first and start
// sending.
func TestMessageFromNewRingIsStoredSeparatelyDuringRecovery(t *testing.T) {
	previous, next := messaging.RingID{Rep: 1, Seq: 4}, messaging.RingID{Rep: 1, Seq: 8}
	c := &Core{state: Recovery, cur: newMsgSet(previous), next: newMsgSet(next)}
	c.onMcast(&wire.Mcast{Ring: next, Seq: 1, Origin: 2}, []byte("packet"))
	if c.cur.has(1) || !c.next.has(1) {
		t.Errorf("the old ring has the message: %v; the new ring has it: %v", c.cur.has(1), c.next.has(1))
	}
}
