// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/transport"
)

// A multicastFilter imitates a switch that does not forward multicast packets to one node.
type multicastFilter struct {
	transport.Handler
	drops *atomic.Bool
}

func (s multicastFilter) Receive(batch []transport.Packet) {
	if s.drops.Load() {
		batch = slices.DeleteFunc(slices.Clone(batch), func(p transport.Packet) bool { return p.Group })
	}
	s.Handler.Receive(batch)
}

// This test checks that the ring stays intact and delivers messages when multicast does not reach one node. Node 3
// receives no multicast packets at first, then receives them for a while, and then stops receiving them again.
// Node 1 must log each of these changes once.
func TestRingSurvivesMulticastLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		var told []string
		var drops atomic.Bool
		drops.Store(true)
		l := conformance.NewLab(t, 3)
		l.Hub.Delay = 20 * time.Microsecond
		l.Tune = func(c *engine.Config) {
			c.Links[0].Group = netip.MustParseAddrPort("239.192.0.1:5405")
			if open := c.Wire; c.Self == 3 {
				c.Wire = func(h transport.Handler) (transport.Wire, error) { return open(multicastFilter{h, &drops}) }
			}
			if c.Self == 1 {
				c.Announce = func(a engine.Announcement) {
					if strings.HasPrefix(a.Text, "node3 ") && strings.Contains(a.Text, " multicast ") {
						mu.Lock()
						defer mu.Unlock()
						told = append(told, a.Level+" "+a.Text)
					}
				}
			}
		}
		l.StartAll()
		defer l.StopAll()
		for id := messaging.NodeID(1); id <= 3; id++ {
			if took := l.Await(id, true, 1, 2, 3); took > time.Second {
				t.Errorf("node %d was in the ring after %v", id, took)
			}
		}
		k := newTestGroup(t, l)
		ring := ringOf(t, l)
		for _, step := range []struct {
			drops bool
			key   string
		}{{true, "node3 (link 0, 239.192.0.1:5405)"}, {false, ""}, {true, "node3 (link 0, 239.192.0.1:5405)"}} {
			drops.Store(step.drops)
			k.worst = 0
			k.sendFor(10*time.Second, 40*time.Millisecond, 3000)
			if now := ringOf(t, l); now != ring {
				t.Fatalf("drops %t: the ring went from %v to %v", step.drops, ring, now)
			}
			t.Logf("drops %t: the slowest message took %v", step.drops, k.worst)
			if k.worst > time.Second {
				t.Errorf("drops %t: a message took %v", step.drops, k.worst)
			}
			es, err := l.Nodes[1].Bus.Cmap(t.Context(), "runtime.totem.multicast.")
			if err != nil || (step.key == "") != (len(es) == 0) || len(es) > 0 && es[0].Value != step.key {
				t.Errorf("drops %t: the map has %v, %v", step.drops, es, err)
			}
		}
		mu.Lock()
		defer mu.Unlock()
		lost := "warning node3 does not receive multicast from this node on link 0 (239.192.0.1:5405), so it gets a unicast copy "
		back := "notice node3 receives multicast from this node on link 0 (239.192.0.1:5405) again."
		if len(told) != 3 || !strings.HasPrefix(told[0], lost) || told[1] != back || told[2] != told[0] {
			t.Errorf("logged: %q", told)
		}
	})
}
