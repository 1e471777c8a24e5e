// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"fmt"
	"net/netip"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/quorum"
)

// A side is the set of nodes on one side of a network split.
type side = []messaging.NodeID

// withControl runs a scenario twice on simulated time. The first run is the control case: the scenario receives
// false, and omits the condition under test. The second run is the fault case: the scenario receives true, and
// includes that condition.
func withControl(t *testing.T, scenario func(t *testing.T, decisive bool)) {
	if tier.IsFull() { // The quick tier runs only the fault.
		t.Run("control", func(t *testing.T) { synctest.Test(t, func(t *testing.T) { scenario(t, false) }) })
	}
	t.Run("fault", func(t *testing.T) { synctest.Test(t, func(t *testing.T) { scenario(t, true) }) })
}

// votingLab starts a cluster with the given quorum settings. It writes the given lines into the quorum section of a
// corosync.conf, and parses that file.
func votingLab(t *testing.T, count int, options string, tune func(*engine.Config)) *conformance.Lab {
	t.Helper()
	text := "totem {\nversion: 2\ncluster_name: lab\n}\nquorum {\nprovider: corosync_votequorum\n" + options + "\n}\nnodelist {\n"
	for id := 1; id <= count; id++ {
		text += fmt.Sprintf("node {\nnodeid: %d\nname: node%d\nring0_addr: 192.0.2.%d\n}\n", id, id, id)
	}
	const waivers = "quorum {\nwaived_rules: low-expected-votes shrink-without-wait master-wins test-algorithm\n}\n"
	file, err := conf.Read("corosync.conf", []byte(text+"}\n"+waivers))
	if err != nil {
		t.Fatal(err)
	}
	for _, w := range file.Warnings {
		t.Logf("warning: %s", w)
	}
	l := conformance.NewLab(t, count)
	l.Tune = func(c *engine.Config) {
		c.Quorum, c.Lease = file.Voting(c.Self), file.Quorum.Lease.Millis(0)
		if d := file.Quorum.Device; d.Model != "" {
			c.Quorum.Device = quorum.Device{Name: "Qdevice", Votes: file.DeviceVotes(), MasterWins: d.MasterWins}
			c.Device.Timeout, c.Device.SyncTimeout = conf.DefaultDeviceTimeout, conf.DefaultDeviceSyncTimeout
		}
		if tune != nil {
			tune(c)
		}
	}
	l.StartAll()
	t.Cleanup(l.StopAll)
	l.AwaitWhole()
	time.Sleep(5 * time.Second)
	return l
}

// splitInto partitions the network, so that each node receives packets only from the nodes on its own side.
func splitInto(l *conformance.Lab, sides ...side) {
	where := map[netip.Addr]int{}
	for i, s := range sides {
		for _, id := range s {
			where[conformance.AddrOf(id)] = i + 1
		}
	}
	l.Hub.SetDrop(func(src, dst netip.Addr) bool { return where[src] != where[dst] })
}

// requireOneQuorateSide waits a minute for all timeouts to expire. It then fails the test if more
// than one side of the partition has quorum. It does not fail if no side has quorum.
func requireOneQuorateSide(t *testing.T, l *conformance.Lab, sides ...side) {
	t.Helper()
	time.Sleep(time.Minute)
	var quorate []side
	for _, s := range sides {
		status, err := l.Nodes[s[0]].Bus.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		v := status.View
		var members side
		for _, n := range v.Nodes {
			if n.Member {
				members = append(members, n.ID)
			}
		}
		if !slices.Equal(members, s) {
			t.Fatalf("the scenario went wrong: node %d has the members %v instead of %v", s[0], members, s)
		}
		t.Logf("%v: quorate %v with %d of %d votes", s, v.Quorate, v.TotalVotes, v.ExpectedVotes)
		if v.Quorate {
			quorate = append(quorate, s)
		}
	}
	if len(quorate) > 1 {
		t.Errorf("the partitions %v all have quorum", quorate)
	}
}

// This test checks that two_node has no effect in a cluster of more than two nodes. The configuration parser warns
// that the option is ignored in that case.
func TestTwoNodeOptionHasNoEffectWithThreeNodes(t *testing.T) {
	withControl(t, func(t *testing.T, twoNode bool) {
		options := "wait_for_all: 1"
		if twoNode {
			options = "two_node: 1"
		}
		l := votingLab(t, 3, options, nil)
		splitInto(l, side{1, 2}, side{3})
		requireOneQuorateSide(t, l, side{1, 2}, side{3})
	})
}

// This test checks that at most one half of an evenly split cluster is quorate, even if the halves disagree about which
// node is the tie breaker. The test first isolates node 1, which is the tie breaker. Nodes 2, 3 and 4 then form a ring,
// and begin to make node 2 the new tie breaker. Before all three nodes know of that change, the test splits the cluster
// into halves. Node 2 is in one half. The other half consists of node 1 and a node that has missed the change. That
// half still regards node 1 as the tie breaker.
func TestNoSplitBrainWhenNodesDisagreeOnTieBreaker(t *testing.T) {
	withControl(t, func(t *testing.T, interrupted bool) {
		var armed atomic.Pointer[conformance.Lab]
		halves := make(chan []side, 1)
		l := votingLab(t, 4, "auto_tie_breaker: 1", func(c *engine.Config) {
			self := c.Self
			c.Announce = func(a engine.Announcement) {
				if a.Text != "Members[3]: 2 3 4" {
					return
				}
				// Split the network now, while this node is the only one that has counted all votes. This node was the
				// last to send its votes. It has already processed that message itself, but has not transmitted the
				// message yet. The split keeps those votes from reaching the other side.
				if l := armed.Swap(nil); l != nil {
					sides := []side{{2, 3}, {1, 4}}
					if self == 4 {
						sides = []side{{2, 4}, {1, 3}}
					}
					if interrupted {
						splitInto(l, sides...)
					}
					halves <- sides
				}
			}
		})
		armed.Store(l)
		splitInto(l, side{1}, side{2, 3, 4})
		sides := <-halves
		if !interrupted {
			time.Sleep(time.Second)
			splitInto(l, sides...)
		}
		requireOneQuorateSide(t, l, sides...)
	})
}

// This test checks that at most one partition is quorate even if a node does not learn that last_man_standing has
// lowered the expected votes. The cluster first splits into {1, 2, 3} and {4, 5}. Just before the larger side
// lowers the expected votes, node 3 moves to the side of nodes 4 and 5.
func TestNoSplitBrainAfterMissedVoteReduction(t *testing.T) {
	t.Run("wait_for_all", func(t *testing.T) { testMissedLowering(t, "wait_for_all: 1") })
	t.Run("no wait_for_all", func(t *testing.T) { testMissedLowering(t, "wait_for_all: 0") })
}

func testMissedLowering(t *testing.T, option string) {
	withControl(t, func(t *testing.T, missed bool) {
		l := votingLab(t, 5, "last_man_standing: 1\n"+option, nil)
		g, err := l.Nodes[1].Bus.Join(t.Context(), "g")
		if err != nil {
			t.Fatal(err)
		}
		splitInto(l, side{1, 2, 3}, side{4, 5})
		l.Await(1, true, 1, 2, 3)
		time.Sleep(quorum.DefaultWindow - 2*time.Millisecond)
		// Send a message from node 1, so that node 1 holds the token. On an idle ring, the token
		// stays with the last sender.
		if err := g.Multicast(t.Context(), []byte("x")); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Millisecond)
		if !missed {
			time.Sleep(time.Second)
		}
		splitInto(l, side{1, 2}, side{3, 4, 5})
		requireOneQuorateSide(t, l, side{1, 2}, side{3, 4, 5})
	})
}

// This test checks that allow_downscale does not give quorum to a minority partition when one of the partition's nodes
// shuts down cleanly. The cluster has expected_votes set to 3, but has grown to seven nodes. It splits into partitions
// of four and three nodes. The test then shuts down a node in the smaller partition.
func TestCleanShutdownDoesNotMakeMinorityQuorate(t *testing.T) {
	withControl(t, func(t *testing.T, clean bool) {
		l := votingLab(t, 7, "allow_downscale: 1\nexpected_votes: 3\nwait_for_all: 0", nil)
		splitInto(l, side{1, 2, 3, 4}, side{5, 6, 7})
		l.Await(5, false, 5, 6, 7)
		time.Sleep(5 * time.Second)
		if !clean {
			splitInto(l, side{1, 2, 3, 4}, side{5, 6}, side{7})
		}
		l.Stop(7)
		requireOneQuorateSide(t, l, side{1, 2, 3, 4}, side{5, 6})
	})
}

// With last_man_standing, a cluster must keep quorum while it shrinks from four nodes to one, and while the nodes
// return one by one.
func TestClusterShrinksAndGrowsWithLastManStanding(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := votingLab(t, 4, "last_man_standing: 1\nauto_tie_breaker: 1", nil)
		for id := messaging.NodeID(4); id > 1; id-- {
			l.Stop(id)
			l.Await(1, true, side{1, 2, 3}[:id-1]...)
			time.Sleep(quorum.DefaultWindow + time.Second)
		}
		for id := messaging.NodeID(2); id <= 4; id++ {
			l.Start(id)
			l.AwaitWhole()
		}
	})
}

// variants returns all variants of a scenario in the full tier, and only the first one in the quick tier.
func variants[T any](all ...T) []T {
	if tier.IsFull() {
		return all
	}
	return all[:1]
}
