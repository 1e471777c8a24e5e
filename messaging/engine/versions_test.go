// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/protocol"
)

// withProtocolRanges sets a separate range of supported protocol versions for each node
// of a lab.
func withProtocolRanges(l *conformance.Lab) map[messaging.NodeID]protocol.Range {
	speak := map[messaging.NodeID]protocol.Range{}
	l.Tune = func(c *engine.Config) {
		if r, ok := speak[c.Self]; ok {
			c.Totem.Speaks = r
		}
	}
	return speak
}

// wantKeys checks a node's cmap keys that have the given prefix.
func wantKeys(t *testing.T, l *conformance.Lab, id messaging.NodeID, prefix string, want map[string]string) {
	t.Helper()
	es, err := l.Nodes[id].Bus.Cmap(t.Context(), prefix)
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for _, e := range es {
		got[e.Key] = e.Value
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("node %d (- want, + got)\n%s", id, d)
	}
}

// This test checks that three nodes can be upgraded one at a time. The ring must use the old protocol version
// until all nodes support the new version.
func TestRingCanBeUpgradedNodeByNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := conformance.NewLab(t, 3)
		speak := withProtocolRanges(l)
		defer l.StopAll()
		together := func(version string, nodes ...string) {
			t.Helper()
			want := map[string]string{"runtime.protocol.version": version}
			for i, r := range nodes {
				want["runtime.protocol.node."+string(rune('1'+i))] = r
			}
			l.AwaitWhole()
			for id := range l.Nodes {
				wantKeys(t, l, id, "runtime.protocol.", want)
			}
		}
		l.StartAll() // all nodes run this release
		together("1", "1..1", "1..1", "1..1")
		for i, want := range []struct {
			version string
			nodes   []string
		}{
			{"1", []string{"1..2", "1..1", "1..1"}},
			{"1", []string{"1..2", "1..2", "1..1"}},
			{"2", []string{"1..2", "1..2", "1..2"}},
		} {
			id := messaging.NodeID(i + 1)
			l.Stop(id)
			speak[id] = protocol.Range{Oldest: 1, Newest: 2}
			l.Start(id)
			together(want.version, want.nodes...)
		}
	})
}

// This test checks that a node with an outdated protocol version cannot join the ring, and that the administrator
// is told which node to upgrade. Node 3 is outdated. Node 1, a ring member, must report the problem in its cmap
// keys below runtime.protocol. Node 3 must report the problem in its list of missing nodes. After an upgrade, node
// 3 must join the ring.
func TestOutdatedNodeIsRejectedWithExplanation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := conformance.NewLab(t, 3)
		speak := withProtocolRanges(l)
		speak[1], speak[2], speak[3] = protocol.Range{Oldest: 2, Newest: 3}, protocol.Range{Oldest: 2, Newest: 3}, protocol.Range{Oldest: 1, Newest: 1}
		l.StartAll()
		defer l.StopAll()
		l.Await(1, true, 1, 2)
		l.Await(3, false, 3)
		time.Sleep(time.Minute) // simulated time
		l.Await(1, true, 1, 2)
		wantKeys(t, l, 1, "runtime.protocol.", map[string]string{
			"runtime.protocol.version": "3", "runtime.protocol.node.1": "2..3", "runtime.protocol.node.2": "2..3", "runtime.protocol.node.3": "1..1",
			"runtime.protocol.refused.3": "node3 speaks messaging protocol 1..1, this node 2..3: upgrade node3",
		})
		wantKeys(t, l, 3, "runtime.votequorum.waiting_for", map[string]string{
			"runtime.votequorum.waiting_for": "node1 (speaks messaging protocol 2..3, this node 1..1: upgrade this node), " +
				"node2 (speaks messaging protocol 2..3, this node 1..1: upgrade this node)",
		})
		l.Stop(3)
		speak[3] = protocol.Range{Oldest: 1, Newest: 2}
		l.Start(3)
		l.Await(3, true, 1, 2, 3)
		wantKeys(t, l, 3, "runtime.protocol.version", map[string]string{"runtime.protocol.version": "2"})
	})
}

// This test checks that two nodes without a common protocol version never join the same ring, even if a third node
// is compatible with both. The third node must form a stable ring with one of the incompatible nodes. The same
// would happen if the link between the incompatible nodes were broken.
func TestIncompatibleNodesNeverShareRing(t *testing.T) {
	for _, middle := range variants[messaging.NodeID](1, 2, 3) {
		synctest.Test(t, func(t *testing.T) {
			l := conformance.NewLab(t, 3)
			speak := withProtocolRanges(l)
			version := protocol.Version(1)
			for id := messaging.NodeID(1); id <= 3; id++ {
				speak[id] = protocol.Range{Oldest: version, Newest: version}
				if id == middle {
					speak[id] = protocol.Range{Oldest: 1, Newest: 2}
				} else {
					version++
				}
			}
			l.StartAll()
			defer l.StopAll()
			time.Sleep(20 * time.Second) // simulated time
			status, err := l.Nodes[middle].Bus.Status(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			var with messaging.NodeID
			for _, n := range status.View.Nodes {
				if n.Member && n.ID != middle {
					with = n.ID
				}
			}
			l.Await(middle, true, min(middle, with), max(middle, with))
			l.Await(6-middle-with, false, 6-middle-with)
			before := ringOf(t, l)
			time.Sleep(2 * time.Minute)
			if now := ringOf(t, l); now != before {
				t.Errorf("node %d between: the ring went from %v to %v", middle, before, now)
			}
		})
	}
}
