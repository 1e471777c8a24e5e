// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"fmt"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/link"
)

// pauseToken is the token timeout in the tests of this file.
const pauseToken = 10 * time.Second

// A pauseCase describes two events in a five-node cluster. The first event happens to node 5,
// and the second to node 4. Nodes 1 to 3 stay healthy. The possible events are:
//
//   - "deaf": the node keeps sending packets but receives none.
//   - "off": the node loses power.
//   - "start" and "stop": the node starts or shuts down.
type pauseCase struct {
	first, second string
	after         time.Duration // the time between the events
	// ignoresDeafFlag makes the nodes miss the flag with which a peer reports that it receives no packets.
	ignoresDeafFlag bool
}

// measurePause returns the time from the first event until node 1 has a new ring.
func (p pauseCase) measurePause(t *testing.T) (pause time.Duration) {
	synctest.Test(t, func(t *testing.T) {
		l := conformance.NewLab(t, 5)
		l.Hub.Delay = 50 * time.Microsecond
		l.Tune = func(c *engine.Config) { // Derive the timers from the token timeout, as messagingd does.
			c.Totem.Token = pauseToken
			c.Totem.Derive()
			c.Totem.Patience = c.Totem.Consensus
			c.Link = link.DefaultConfig(pauseToken)
			c.Link.CheckLoss, c.Link.Interval = !p.ignoresDeafFlag, link.LoneInterval(pauseToken)
			c.Link.NodeLimit = link.NodeLimit(pauseToken, c.Link)
		}
		l.StartAll()
		defer l.StopAll()
		l.AwaitWhole()
		if p.second == "start" {
			l.Stop(4)
		}
		<-time.After(pauseToken)
		before, err := l.Nodes[1].Bus.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		drops := func(event string, node, src, dst netip.Addr) bool {
			return event == "deaf" && dst == node || event == "off" && (dst == node || src == node)
		}
		began, pending := time.Now(), p.second
		l.Hub.SetDrop(func(src, dst netip.Addr) bool {
			return drops(p.first, conformance.AddrOf(5), src, dst) ||
				time.Since(began) >= p.after && drops(p.second, conformance.AddrOf(4), src, dst)
		})
		for ; pause < 5*time.Minute; pause = time.Since(began) {
			if s, err := l.Nodes[1].Bus.Status(t.Context()); err != nil || s.View.Ring != before.View.Ring {
				return
			}
			if pause >= p.after {
				switch pending {
				case "start":
					l.Start(4)
				case "stop":
					l.Stop(4)
				}
				pending = ""
			}
			<-time.After(50 * time.Millisecond)
		}
	})
	return pause
}

// The check method fails the test if the ring pauses for longer than a watchdog lease, which lasts token + 2 ×
// consensus + 1 s.
func (p pauseCase) check(t *testing.T) {
	t.Run(fmt.Sprintf("%s then %s after %v", p.first, p.second, p.after), func(t *testing.T) {
		const lease = pauseToken + 2*(pauseToken*6/5) + time.Second
		if pause := p.measurePause(t); pause > lease {
			t.Errorf("the ring paused for %v, but the leases of the healthy nodes expire after %v", pause, lease)
		}
	})
}

// This test makes a second node fail while the ring is still removing the first failed node. The new ring must form
// before the watchdog leases of the healthy nodes expire.
func TestRingRecoversFromTwoNodeFailuresBeforeWatchdogsFire(t *testing.T) {
	for _, first := range []string{"deaf", "off"} {
		for _, second := range []string{"deaf", "off"} {
			for _, after := range variants(26*time.Second, 0, 5*time.Second, 9*time.Second) {
				pauseCase{first: first, second: second, after: after}.check(t)
			}
		}
	}
}

// This test checks that a second membership change does not prolong the removal of a deaf node. A deaf node sends
// packets but receives none. A deaf node normally reports its fault in its heartbeats. If the other nodes miss or
// ignore the report, the removal takes so long that their watchdog leases almost expire.
func TestMembershipChangeDoesNotDelayEvictingANodeThatCannotReceive(t *testing.T) {
	for second, after := range map[string]time.Duration{"start": 31 * time.Second, "stop": 31 * time.Second, "off": 21 * time.Second} {
		pauseCase{first: "deaf", second: second, after: after, ignoresDeafFlag: true}.check(t)
	}
}
