// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cables

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
)

// awaitSize waits until a node reports the given MTU for its link to a peer.
func awaitSize(t *testing.T, n *Node, peer, want int) {
	t.Helper()
	poll(t, fmt.Sprintf("%s: packets of %d bytes to node %d", nodeName(n.Number), want, peer), func(context.Context) (string, bool) {
		got := cmapStat(t, n, fmt.Sprintf("stats.knet.node%d.link0.mtu", peer))
		return fmt.Sprint(got), got == want
	})
}

// This test checks that large messages keep flowing without a membership change when the path MTU to a node
// shrinks. The test first drops large packets to simulate a switch without jumbo frames, a tunnel, and an MTU
// black hole. It then lowers the MTU of the sender's own interface.
func TestLargeMessagesAreDeliveredAfterPathMTUShrinks(t *testing.T) {
	tier.RequireFull(t)
	for name, six := range map[string]bool{"ipv4": false, "ipv6": true} {
		t.Run(name, func(t *testing.T) {
			c := startCluster(t, Options{Nodes: 3, Links: 1, Six: six, Totem: "\tnetmtu: 9000\n\tknet_pmtud_interval: 1\n"})
			one, three := c.Nodes[0], c.Nodes[2]
			const seals = 60
			headers := 28 + seals
			if six {
				headers = 48 + seals
			}
			awaitSize(t, one, 3, 9000-headers)
			ring := awaitRing(t, one, 3).View.Ring
			tr := newLoadGenerator(t, c)
			step := func(what string, size int) {
				t.Helper()
				tr.run(t, 1500*time.Millisecond, 30_000)
				t.Logf("%s: message %d, the slowest took %v", what, tr.count, tr.worst)
				checkSameRing(t, c, ring, what)
				awaitSize(t, one, 3, size-headers)
			}
			step("jumbo frames", 9000)
			check(t, three.Rules(LargerThan(1500)))
			step("a switch without jumbo frames", 1500)
			check(t, three.Rules(LargerThan(1280)))
			step("a tunnel of 1280", 1280)
			check(t, three.Rules(LargerThan(1399)))
			step("a tunnel of 1399", 1280)
			if !six { // IPv6 does not allow an MTU below 1280
				check(t, three.Rules(LargerThan(576)))
				step("a black hole above 576", 576)
			}
			check(t, three.Rules())
			step("no size limit", 9000)
			check(t, one.MTU(0, 1400))
			step("local interface MTU of 1400", 1400)
			check(t, one.MTU(0, cableMTU))
			step("local interface MTU restored", 9000)
		})
	}
}

// This test checks that no message size stalls the ring when the network silently drops packets above a size
// limit. It sends messages of many sizes around that limit.
func TestRingDeliversAllMessageSizesNearMTU(t *testing.T) {
	c := startCluster(t, Options{Nodes: 2, Links: 1})
	two := c.Nodes[1]
	check(t, two.Rules(LargerThan(1400)))
	awaitSize(t, c.Nodes[0], 2, 1400-88)
	ring := awaitRing(t, two, 2).View.Ring
	tr := newLoadGenerator(t, c)
	for size := 1100; size < 1500; size += 3 {
		tr.run(t, time.Millisecond, size)
		if tr.worst > time.Second {
			t.Errorf("%d bytes took %v", size, tr.worst)
		}
	}
	checkSameRing(t, c, ring, "messages of all sizes")
}
