// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conformance

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/transport"
)

// A stallingHandler is a packet handler that simulates a stalled node. When the test sets the stall flag, the handler
// waits for a minute before it handles the next packet.
type stallingHandler struct {
	transport.Handler
	stall *atomic.Bool
}

func (h stallingHandler) Receive(batch []transport.Packet) {
	if h.stall.Swap(false) {
		time.Sleep(time.Minute)
	}
	h.Handler.Receive(batch)
}

func TestLockstepClockWaitsForStalledNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stall atomic.Bool
		l := NewLab(t, 2)
		l.Tune = func(c *engine.Config) {
			attach := c.Wire
			c.Wire = func(h transport.Handler) (transport.Wire, error) { return attach(stallingHandler{h, &stall}) }
		}
		l.StartInLockstep()
		ring := func() messaging.RingID {
			s, err := l.Nodes[1].Bus.Status(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			return s.View.Ring
		}
		before := ring()
		stall.Store(true)
		time.Sleep(70 * time.Second)
		if stall.Load() {
			t.Fatal("no node has stalled")
		}
		if after := ring(); after != before {
			t.Errorf("the ring changed from %v to %v", before, after)
		}
	})
}
