// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/link"
)

// Node 1 loses some of its incoming packets while node 2 sends a lot of data, so node 1 falls far behind. Node 4
// then dies. The three survivors must form a ring and report the loss, at the latest when the packet loss has ended.
func TestRingFormsWhenANodeDiesWhileAMemberIsFarBehind(t *testing.T) {
	tier.RequireFull(t)
	const lossPercent, megabytes, packetsBeforeDeath = 25, 32, 22000
	synctest.Test(t, func(t *testing.T) {
		l := conformance.NewLab(t, 4)
		l.Hub.Delay = 50 * time.Microsecond
		l.Tune = func(c *engine.Config) { // These are the settings of messagingd, without its flight recorder.
			c.Link.Interval = link.LoneInterval(c.Totem.Token)
			c.Link.NodeLimit = link.NodeLimit(c.Totem.Token, c.Link)
			c.Totem.Patience = 2 * c.Totem.Token
			c.Recorder = -1
		}
		l.StartAll()
		defer l.StopAll()
		l.AwaitWhole()
		g, err := l.Nodes[2].Bus.Join(t.Context(), "bulk")
		if err != nil {
			t.Fatal(err)
		}
		<-time.After(3 * time.Second)

		rng := rand.New(rand.NewPCG(1, 1))
		isLost := func(_, dst netip.Addr) bool { return dst == conformance.AddrOf(1) && rng.IntN(100) < lossPercent }
		l.Hub.SetDrop(isLost)
		if err := g.Multicast(t.Context(), make([]byte, megabytes<<20)); err != nil {
			t.Fatal(err)
		}
		for sent := 0; sent < packetsBeforeDeath; {
			<-time.After(20 * time.Millisecond)
			entries, err := l.Nodes[2].Bus.Cmap(t.Context(), "stats.srp.mcast_tx")
			if err != nil || len(entries) != 1 {
				t.Fatalf("cannot read the number of packets sent: %v, %v", entries, err)
			}
			sent, _ = strconv.Atoi(entries[0].Value)
		}
		l.Kill(4)
		l.Hub.SetDrop(isLost) // Kill has replaced the filter.
		<-time.After(6 * time.Second)
		l.Hub.SetDrop(nil)
		<-time.After(30 * time.Second)

		for id := messaging.NodeID(1); id <= 3; id++ {
			s, err := l.Nodes[id].Bus.Status(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			var members []messaging.NodeID
			for _, n := range s.View.Nodes {
				if n.Member {
					members = append(members, n.ID)
				}
			}
			if s.State != "operational" || !slices.Equal(members, []messaging.NodeID{1, 2, 3}) {
				t.Errorf("node %d is in state %q and reports the members %v (quorate: %v); want a working ring of 1, 2 and 3",
					id, s.State, members, s.View.Quorate)
			}
		}
	})
}
