// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/engine"
)

// When a node fails, the surviving nodes wait for its quorum lease to expire. They must keep quorum
// during that wait, because the controller stops resources when quorum is lost.
func TestSurvivorsKeepQuorumWhileWaitingForLease(t *testing.T) {
	for name, tc := range map[string]struct {
		options    string
		stay, lost side
	}{
		"majority":          {"", side{1, 2}, side{3}},
		"two_node":          {"two_node: 1", side{1}, side{2}},
		"auto_tie_breaker":  {"auto_tie_breaker: 1", side{1, 2}, side{3, 4}},
		"last_man_standing": {"last_man_standing: 1", side{1, 2, 3}, side{4, 5}},
		"device":            {lmsDevice, side{1}, side{2}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var attach func(*engine.Config)
				if tc.options == lmsDevice {
					attach = newWitness().attach
				}
				l := votingLab(t, len(tc.stay)+len(tc.lost), "lease: 5000\n"+tc.options, attach)
				lost := watchFor(t, l, 1, 0, false)
				splitInto(l, tc.stay, tc.lost)
				l.Await(1, true, tc.stay...)
				if lost.Load() {
					t.Error("node 1 lost quorum")
				}
				if tc.options != "two_node: 1" && isQuorate(t, l, tc.lost[0]) {
					t.Error("the other side has quorum too")
				}
			})
		})
	}
}

// If some nodes are absent, a starting node waits for one quorum lease length before it joins the
// ring. The running nodes must keep quorum during that wait.
func TestStartingNodeDoesNotSuspendQuorumOfTheOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := votingLab(t, 5, "lease: 5000", nil)
		l.Stop(5)
		l.Stop(4)
		time.Sleep(time.Minute)
		lost := watchFor(t, l, 1, 0, false)
		l.Start(4)
		l.AwaitWhole()
		if lost.Load() {
			t.Error("node 1 lost quorum")
		}
	})
}

// Despite wait_for_all, a node that joins a quorate partition must not wait for absent nodes. Here, node 3 is down,
// and node 1 has quorum thanks to the quorum device. Node 2 joins, and is briefly inquorate because the device's vote
// reaches it late. It must become quorate when the vote arrives.
func TestJoiningQuoratePartitionBypassesWaitForAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		devices := map[messaging.NodeID]*scriptedArbiter{1: {}, 2: {}, 3: {}}
		options := "wait_for_all: 1\n" + lmsDevice
		l := votingLab(t, 3, options, func(c *engine.Config) {
			c.Device.Arbiter, c.Device.Timeout = devices[c.Self], time.Hour
			time.AfterFunc(2*time.Second, func() { devices[c.Self].vote(t, true) })
		})
		l.Stop(3)
		leaveWithTheVote(t, l, devices[1])
		l.Start(2)
		time.Sleep(time.Second)
		devices[1].vote(t, true)
		time.Sleep(time.Minute)
		if one, two := isQuorate(t, l, 1), isQuorate(t, l, 2); !one || !two {
			t.Errorf("in one ring with the device's vote, node 1 has quorum: %t, node 2: %t", one, two)
		}
	})
}

// Nodes must wait for a slow quorum device instead of losing quorum. A real device can take seconds to vote, for
// example while it runs heuristics or elects a disk leader. Here, two of four nodes leave, one after the other. The
// device has not answered the first change when the second change makes its vote necessary.
func TestNewRingWaitsForSlowQuorumDevice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		devices := map[messaging.NodeID]*scriptedArbiter{1: {}, 2: {}, 3: {}, 4: {}}
		l := votingLab(t, 4, "device {\nmodel: net\nvotes: 1\nnet {\nhost: 192.0.2.100\n}\n}",
			func(c *engine.Config) { c.Device.Arbiter = devices[c.Self] })
		for _, d := range devices {
			d.vote(t, true)
		}
		lost := watchFor(t, l, 1, 0, false)
		time.Sleep(4 * time.Second)
		l.Stop(4)
		time.Sleep(7 * time.Second)
		l.Stop(3)
		time.Sleep(time.Second)
		devices[1].vote(t, true)
		devices[2].vote(t, true)
		l.Await(1, true, 1, 2)
		if lost.Load() {
			t.Error("node 1 lost quorum")
		}
	})
}

// Node 1 is partitioned from the other nodes, and a reload removes them from its nodelist. Those
// nodes still have quorum, so node 1 must log a warning about a second quorate partition.
func TestWarningIsLoggedIfReloadRemovesAbsentNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := &logSearch{text: "second quorate partition"}
		l := votingLab(t, 3, "", func(c *engine.Config) {
			c.Log = slog.New(slog.NewTextHandler(log, nil))
			onReload(c, func(next *engine.Config) { next.Nodes, next.Quorum.ExpectedVotes = next.Nodes[:1], 1 })
		})
		splitInto(l, side{1}, side{2, 3})
		l.Await(1, false, 1)
		if _, err := l.Nodes[1].Bus.Reload(t.Context()); err != nil {
			t.Fatal(err)
		}
		if !log.found.Load() {
			t.Error("the log has no warning")
		}
	})
}
