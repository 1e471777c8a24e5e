// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cables

import (
	"context"
	"strings"
	"testing"
	"time"
)

// This test checks that messages keep flowing without a membership change when the network stops forwarding
// multicast to node 3. (A real switch does this if it uses IGMP snooping and the network has no querier.) Node 1
// must report that multicast does not reach node 3, and node 3 must be able to rejoin after a restart.
func TestMulticastOutageCausesNoMembershipChange(t *testing.T) {
	c := startCluster(t, Options{Nodes: 3, Links: 1, Totem: "\ttransport: udp\n"})
	one, three := c.Nodes[0], c.Nodes[2]
	awaitUnreached := func(want string) {
		t.Helper()
		b := bus(t, one)
		poll(t, "node1 says that multicast does not reach "+want, func(ctx context.Context) (string, bool) {
			es, err := b.Cmap(ctx, "runtime.totem.multicast.unreached")
			if err != nil || len(es) == 0 {
				return "", err == nil && want == ""
			}
			return es[0].Value, want != "" && strings.HasPrefix(es[0].Value, want)
		})
	}
	tr := newLoadGenerator(t, c)
	tr.run(t, time.Second, 20_000)
	ring := awaitRing(t, one, 3).View.Ring
	check(t, three.Rules("ip daddr 224.0.0.0/4"))
	tr.run(t, time.Second, 20_000)
	awaitUnreached("node3 (link 0, 239.")
	tr.run(t, time.Second, 20_000)
	checkSameRing(t, c, ring, "no multicast to node3")
	t.Logf("%d messages were sent, and the slowest took %v", tr.count, tr.worst)
	if !strings.Contains(one.Log(), "node3 does not receive multicast from this node on link 0 (239.") {
		t.Error("the log does not report that node3 receives no multicast")
	}
	three.Kill()
	awaitRing(t, one, 2)
	check(t, three.Start())
	awaitRing(t, three, 3)
	check(t, three.Rules())
	awaitUnreached("")
}
