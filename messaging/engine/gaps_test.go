// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
)

// This test checks how a late token is reported. The network stalls twice, but not for long enough to break the
// ring. The log must suggest a longer token timeout exactly once, and cmap must show the longest gap between two
// tokens.
func TestLogSuggestsLongerTimeoutAfterLateToken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		var told []string
		l := conformance.NewLab(t, 3)
		l.Tune = func(c *engine.Config) {
			c.Totem.Token, c.TokenWarning = 2*time.Second, 1500*time.Millisecond
			c.Link.NodeLimit = 4 * time.Second
			c.Announce = func(a engine.Announcement) {
				if c.Self == 1 && strings.HasPrefix(a.Text, "Token was") {
					mu.Lock()
					defer mu.Unlock()
					told = append(told, a.Level+" "+a.Text)
				}
			}
		}
		l.StartAll()
		defer l.StopAll()
		l.Await(1, true, 1, 2, 3)
		worst := func() time.Duration {
			es, err := l.Nodes[1].Bus.Cmap(t.Context(), "stats.token_gap.worst.delay")
			if err != nil || len(es) != 1 {
				t.Fatalf("%v, %v", es, err)
			}
			ms, err := strconv.ParseFloat(es[0].Value, 64)
			if err != nil {
				t.Fatal(err)
			}
			return time.Duration(ms) * time.Millisecond
		}
		time.Sleep(10 * time.Second) // simulated time
		if quiet := worst(); quiet > 600*time.Millisecond {
			t.Errorf("a gap of %v on an idle ring", quiet)
		}
		ring := ringOf(t, l)
		for range 2 {
			l.Hub.SetDrop(func(netip.Addr, netip.Addr) bool { return true })
			time.Sleep(1700 * time.Millisecond)
			l.Hub.SetDrop(nil)
			time.Sleep(5 * time.Second)
		}
		if now := ringOf(t, l); now != ring {
			t.Fatalf("the ring went from %v to %v", ring, now)
		}
		mu.Lock()
		defer mu.Unlock()
		gap := worst()
		if len(told) != 1 || gap < 1700*time.Millisecond || gap > 2500*time.Millisecond ||
			!strings.Contains(told[0], "the token timeout is 2000 ms. Consider a token timeout of ") {
			t.Errorf("the longest gap is %v; logged: %q", gap, told)
		}
		if err := l.Nodes[1].Bus.ClearStats(t.Context(), "totem"); err != nil {
			t.Fatal(err)
		}
		if es, err := l.Nodes[1].Bus.Cmap(t.Context(), "stats.token_gap."); err != nil || len(es) != 1 || es[0].Key != "stats.token_gap.since" {
			t.Errorf("cleared: %v, %v", es, err)
		}
	})
}
