// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/qdevice"
	"github.com/quorate/quorate/messaging/qnet"
)

const arbiterHost = "203.0.113.1"

func ffsplitSection() string {
	return "device {\nmodel: net\nvotes: 1\nnet {\nhost: " + arbiterHost + "\nalgorithm: ffsplit\n}\n}"
}

// restartNode restarts one node with the lab's current corosync.conf, and waits until the cluster has settled.
func (l *deviceLab) restartNode(id messaging.NodeID) {
	l.Stop(id)
	time.Sleep(15 * time.Second)
	l.Start(id)
	l.AwaitWhole()
	time.Sleep(30 * time.Second)
}

func (l *deviceLab) mustReload() {
	if _, err := l.Nodes[1].Bus.Reload(l.t.Context()); err != nil {
		l.t.Fatalf("the scenario went wrong: %v", err)
	}
	time.Sleep(15 * time.Second)
}

// useConfiguredAlgorithm makes a node's arbitration client use the ffsplit algorithm if the node's corosync.conf
// specifies ffsplit.
func useConfiguredAlgorithm(c *engine.Config) {
	if client, ok := c.Device.Arbiter.(*witnessClient); ok && strings.Contains(c.Device.Key, "ffsplit") {
		client.core = qdevice.New(qdevice.Config{
			Node: uint32(c.Self), Nodes: []uint32{1, 2, 3, 4}, Cluster: "lab", Algorithm: qnet.FFSplit,
			TieBreaker: qnet.TieBreaker{Mode: qnet.Lowest}, TLS: qnet.TLSUnsupported, Connect: 8 * time.Second, Heartbeat: 2 * time.Second,
		})
	}
}

// newFFSplitLab starts four nodes that use an arbitration server with ffsplit.
func newFFSplitLab(t *testing.T) *deviceLab {
	l := newDeviceLab(t, 4, ffsplitSection())
	l.StopAll()
	time.Sleep(15 * time.Second)
	tune := l.Tune
	l.Tune = func(c *engine.Config) {
		tune(c)
		useConfiguredAlgorithm(c)
	}
	l.StartAll()
	l.AwaitWhole()
	time.Sleep(15 * time.Second)
	return l
}

// This test checks that there is no split brain if only one node restarts with a different number of votes for the
// quorum device. The test changes the algorithm in corosync.conf from ffsplit to lms, which raises the device's
// votes from 1 to 3. Only node 4 restarts with the new file. Nodes 1 to 3 then lose contact with both node 4 and
// the arbitration server. At most one side may have quorum. In the fault case, the new file names the same server
// as the old file. In the control case, it names a different server.
func TestNoSplitBrainAfterRestartWithNewDeviceVotes(t *testing.T) {
	tier.RequireFull(t)
	withControl(t, func(t *testing.T, sameServer bool) {
		l := newFFSplitLab(t)
		l.edit(serverSection("203.0.113.2"))
		if sameServer {
			l.edit(serverSection(arbiterHost))
		}
		l.restartNode(4)
		l.servers[arbiterHost].cut(1, 2, 3)
		splitInto(l.Lab, side{1, 2, 3}, side{4})
		requireOneQuorateSide(t, l.Lab, side{1, 2, 3}, side{4})
	})
}

// This test checks that there is no split brain if a network split interrupts a reload that changes the quorum
// device's votes. With all nodes present, a reload changes the algorithm from ffsplit to lms. Just as node 4
// commits the reload, nodes 1 to 3 lose contact with both node 4 and the arbitration server. At most one side may
// have quorum. In the control case, the network splits one second after the reload.
func TestNoSplitBrainAfterInterruptedReloadOfDeviceVotes(t *testing.T) {
	tier.RequireFull(t)
	withControl(t, func(t *testing.T, duringReload bool) {
		l := newFFSplitLab(t)
		l.lastVoter = 4
		l.edit(serverSection(arbiterHost))
		server := l.servers[arbiterHost]
		split := func() {
			server.cut(1, 2, 3)
			splitInto(l.Lab, side{1, 2, 3}, side{4})
		}
		if duringReload {
			l.onCommit.Store(&split)
		}
		_, err := l.Nodes[1].Bus.Reload(t.Context())
		t.Logf("the reload on node 1 returned: %v", err)
		if !duringReload {
			time.Sleep(time.Second)
			split()
		}
		requireOneQuorateSide(t, l.Lab, side{1, 2, 3}, side{4})
	})
}

// This test sets the expected votes while two ring members use different arbitration servers. The nodes must not forget
// that their servers differ. Node 2 restarts with a new server, while node 1 keeps the old server. With both nodes in
// the ring, the administrator sets the expected votes to their current value. The network then splits, and at most one
// side may have quorum. The control case does not set the expected votes.
func TestSettingExpectedVotesBeforeASplitIsSafe(t *testing.T) {
	tier.RequireFull(t)
	withControl(t, func(t *testing.T, setsVotes bool) {
		l := newDeviceLab(t, 2, serverSection(arbiterHost))
		l.edit(serverSection("203.0.113.2"))
		l.restartNode(2)
		if setsVotes {
			if err := l.Nodes[1].Bus.SetExpectedVotes(t.Context(), 3); err != nil {
				t.Fatalf("the scenario went wrong: %v", err)
			}
		}
		time.Sleep(time.Minute)
		splitInto(l.Lab, side{1}, side{2})
		requireOneQuorateSide(t, l.Lab, side{1}, side{2})
	})
}

// This test sets quorum.cancel_wait_for_all while two ring members use different arbitration servers. The nodes must
// not forget that their servers differ. Node 1 is down. Node 3 restarts with a new server, while node 2 keeps the old
// server. The administrator sets the key on node 3 to assert that node 1 is down. The network then splits nodes 2 and
// 3, and at most one of them may have quorum. The control case does not set the key.
func TestCancelingWaitForAllIsSafeIfNodesUseDifferentQuorumDevices(t *testing.T) {
	tier.RequireFull(t)
	withControl(t, func(t *testing.T, cancels bool) {
		l := newDeviceLab(t, 3, serverSection(arbiterHost))
		l.Stop(1)
		l.edit(serverSection("203.0.113.2"))
		l.Stop(3)
		time.Sleep(15 * time.Second)
		l.Start(3)
		time.Sleep(30 * time.Second)
		if cancels {
			cancel := messaging.CmapEntry{Key: "quorum.cancel_wait_for_all", Type: "u8", Value: "1"}
			if err := l.Nodes[3].Bus.SetCmap(t.Context(), cancel); err != nil {
				t.Fatalf("the scenario went wrong: %v", err)
			}
		}
		time.Sleep(time.Minute)
		splitInto(l.Lab, side{2}, side{3})
		requireOneQuorateSide(t, l.Lab, side{2}, side{3})
	})
}

// This test checks that there is no split brain if a change of the arbitration server is partly rolled back. Node
// 3 and then node 1 restart with a new server. The administrator restores the old corosync.conf and restarts node
// 1 again. Node 3 must notice that node 1 has returned to the old server: when the network separates the two
// nodes, at most one of them may have quorum. In the control case, node 1 never uses the new server.
func TestNoSplitBrainAfterRollbackOfDeviceChange(t *testing.T) {
	tier.RequireFull(t)
	withControl(t, func(t *testing.T, confirmedEarlier bool) {
		l := newDeviceLab(t, 3, serverSection(arbiterHost))
		l.edit(serverSection("203.0.113.2"))
		l.restartNode(3)
		if confirmedEarlier {
			l.restartNode(1)
		}
		l.edit(serverSection(arbiterHost))
		l.restartNode(1)
		splitInto(l.Lab, side{1}, side{3, 2})
		time.Sleep(time.Minute)
		t.Logf("quorate: node 1 %v, node 2 %v, node 3 %v", isQuorate(t, l.Lab, 1), isQuorate(t, l.Lab, 2), isQuorate(t, l.Lab, 3))
		if isQuorate(t, l.Lab, 1) && isQuorate(t, l.Lab, 3) {
			t.Error("nodes 1 and 3 have quorum in different partitions")
		}
	})
}

// This test checks that a reload can remove the quorum device even if one node has already restarted without the
// device. Node 1 is down, and the device is removed from corosync.conf. Node 3 restarts, and then the
// configuration is reloaded. Afterwards, nodes 2 and 3 must be quorate with two of the three votes. In the control
// case, node 3 does not restart.
func TestReloadCanRemoveAQuorumDeviceThatOneNodeAlreadyDropped(t *testing.T) {
	tier.RequireFull(t)
	withControl(t, func(t *testing.T, restarts bool) {
		l := newDeviceLab(t, 3, serverSection(arbiterHost))
		l.Stop(1)
		l.edit("")
		if restarts {
			l.Stop(3)
			time.Sleep(15 * time.Second)
			l.Start(3)
		}
		time.Sleep(30 * time.Second)
		if _, err := l.Nodes[2].Bus.Reload(t.Context()); err != nil {
			t.Fatalf("the scenario went wrong: %v", err)
		}
		time.Sleep(5 * time.Minute)
		if two, three := isQuorate(t, l.Lab, 2), isQuorate(t, l.Lab, 3); !two || !three {
			t.Errorf("quorate: node 2 %v, node 3 %v", two, three)
		}
	})
}

// This test adds, replaces or removes the quorum device with a reload while all nodes are present. The reload must not
// interrupt quorum.
func TestQuorumSurvivesReloadOfQuorumDevice(t *testing.T) {
	tier.RequireFull(t)
	for _, c := range deviceChanges {
		t.Run(c.name, func(t *testing.T) {
			withControl(t, func(t *testing.T, edits bool) {
				l := newDeviceLab(t, len(c.sides[0])+len(c.sides[1]), c.before)
				first, last := watchFor(t, l.Lab, 1, 0, false), watchFor(t, l.Lab, messaging.NodeID(l.Count), 0, false)
				if edits {
					l.edit(c.after)
				}
				l.mustReload()
				if first.Load() || last.Load() {
					t.Error("quorum was interrupted")
				}
			})
		})
	}
}
