// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/engine"
)

// This test checks that the surviving nodes keep quorum while they wait for the quorum lease of a failed node to
// expire. Even a short loss of quorum would make the controller stop resources.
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

// This test checks that the running nodes keep quorum while another node starts. Nodes 1 to 3
// are running, node 5 is down, and node 4 starts. Node 4 cannot tell whether the absent node 5
// holds a quorum lease, so it waits for one lease period before it joins the ring. Node 1 must
// stay quorate during that wait.
func TestRunningNodesKeepQuorumWhileAnotherNodeStarts(t *testing.T) {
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

// This test checks that a node that joins a quorate partition does not wait for absent nodes, even if wait_for_all
// is set. Node 3 is down, and node 1 has quorum thanks to the quorum device. Node 2 joins node 1, and is briefly
// inquorate because the device's vote arrives late. Node 2 must become quorate when the vote arrives.
func TestNodeSkipsWaitForAllWhenJoiningQuoratePartition(t *testing.T) {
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

// This test checks that nodes wait for a slow quorum device instead of losing quorum. A real device can take
// seconds to vote, for example while it runs heuristics or elects a disk leader. In a cluster of four nodes, node
// 4 stops. Before the device has responded to that change, node 3 stops too, so nodes 1 and 2 need the device's
// vote. The device votes a second later, and node 1 must have stayed quorate the whole time.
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
