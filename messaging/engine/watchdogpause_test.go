// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/link"
)

// A pauseCase describes a five-node cluster in which node 5 can stop receiving packets, and node 4 can start, stop
// or lose power soon afterward. Nodes 1 to 3 stay healthy and have quorum throughout.
type pauseCase struct {
	token  time.Duration
	isDeaf bool          // node 5 sends packets but receives none; otherwise it loses power
	event  string        // what node 4 does: "start", "stop", "crash" or ""
	after  time.Duration // the time from the fault of node 5 to the event
}

// measurePause returns the time from the fault of node 5 until node 1 has a new ring.
func (p pauseCase) measurePause(t *testing.T) (pause time.Duration) {
	synctest.Test(t, func(t *testing.T) {
		l := conformance.NewLab(t, 5)
		l.Hub.Delay = 50 * time.Microsecond
		l.Tune = func(c *engine.Config) { // Derive the timers from the token timeout, as messagingd does.
			c.Totem.Token = p.token
			c.Totem.Derive()
			c.Totem.Patience = min(2*p.token, max(c.Totem.Consensus, 2*time.Second))
			c.Link = link.DefaultConfig(p.token)
			c.Link.CheckLoss, c.Link.Interval = true, link.LoneInterval(p.token)
			c.Link.NodeLimit = link.NodeLimit(p.token, c.Link)
		}
		l.StartAll()
		defer l.StopAll()
		l.AwaitWhole()
		if p.event == "start" {
			l.Stop(4)
		}
		<-time.After(time.Minute)
		before, err := l.Nodes[1].Bus.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		began, event := time.Now(), p.event
		deaf, fourth := conformance.AddrOf(5), conformance.AddrOf(4)
		drop := func(src, dst netip.Addr) bool { return dst == deaf || src == deaf && !p.isDeaf }
		l.Hub.SetDrop(drop)
		for ; pause < 5*time.Minute; pause = time.Since(began) {
			if s, err := l.Nodes[1].Bus.Status(t.Context()); err != nil || s.View.Ring != before.View.Ring {
				return
			}
			if pause >= p.after {
				switch event {
				case "start":
					l.Start(4)
				case "stop":
					l.Stop(4)
				case "crash":
					l.Hub.SetDrop(func(src, dst netip.Addr) bool { return drop(src, dst) || src == fourth || dst == fourth })
				}
				event = ""
			}
			<-time.After(10 * time.Millisecond)
		}
	})
	return pause
}

// This test checks that the ring forms again before the watchdog leases of the healthy nodes expire. A lease lasts
// token + 2 × consensus + 1 s. The removal of a node that receives nothing uses up almost all of that time, so a
// further change of the proposed membership must not prolong the wait for that node.
func TestRingFormsBeforeWatchdogLeasesExpire(t *testing.T) {
	const token = 10 * time.Second
	for name, p := range map[string]pauseCase{
		"control with only the one-way fault": {token: token, isDeaf: true},
		"control with two power losses":       {token: token, event: "crash", after: 9 * time.Second},
		"control with power loss and start":   {token: token, event: "start", after: 9 * time.Second},
		"another node starts":                 {token: token, isDeaf: true, event: "start", after: 31 * time.Second},
		"another node stops":                  {token: token, isDeaf: true, event: "stop", after: 31 * time.Second},
		"another node loses power":            {token: token, isDeaf: true, event: "crash", after: 21 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			limit := p.token + 2*(p.token*6/5) + time.Second
			pause := p.measurePause(t)
			if t.Logf("the ring paused for %v", pause); pause > limit {
				t.Errorf("the watchdog leases of the healthy nodes expire after %v", limit)
			}
		})
	}
}
