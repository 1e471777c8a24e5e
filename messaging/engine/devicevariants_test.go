// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/qdevice"
	"github.com/quorate/quorate/messaging/qnet"
)

const arbiterHost = "203.0.113.1"

func ffsplitSection() string {
	return "device {\nmodel: net\nvotes: 1\nnet {\nhost: " + arbiterHost + "\nalgorithm: ffsplit\n}\n}"
}

// restartNode restarts one node with the current file, and waits until the cluster has settled.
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

// useConfiguredAlgorithm makes the node's arbitration client use ffsplit if its file says so.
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

// The algorithm changes from ffsplit to lms on the same server, which raises the device's votes from 1 to 3. Node 4
// restarts before the reload. The site of the other three nodes then loses its uplink. At most one side may have quorum.
// In the control, the edit also names another server.
func TestRestartWithEditedDeviceVotesLeavesOneQuorum(t *testing.T) {
	requireLongSuite(t)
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

// A reload changes the algorithm from ffsplit to lms while all nodes are present. The site of nodes 1 to 3 loses its uplink
// just as node 4 commits the reload. At most one side may have quorum. In the control, the uplink fails one second later.
func TestSplitDuringReloadOfDeviceVotesLeavesOneQuorum(t *testing.T) {
	requireLongSuite(t)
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

// Node 2 restarts with another server while node 1 keeps the former one. With both nodes present, the administrator sets the
// expected votes to the value that they already have. A later split must leave one quorum. The control omits the command.
func TestSettingExpectedVotesDoesNotConfirmPresentNodes(t *testing.T) {
	requireLongSuite(t)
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

// Node 1 is down, and node 3 restarts with another server. The administrator cancels the wait for node 1. Node 2 is present
// and still uses the former server, so a later split must leave one quorum. The control omits the command.
func TestCancelingWaitForAllDoesNotConfirmPresentNodes(t *testing.T) {
	requireLongSuite(t)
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

// A rolling restart moves nodes 3 and 1 to another server. The administrator then restores the former file and restarts
// node 1 again. Node 3 must notice that node 1 has gone back. In the control, node 1 never uses the new server.
func TestRollbackOfDeviceChangeLeavesOneQuorum(t *testing.T) {
	requireLongSuite(t)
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

// Node 1 is down, and the device is removed from the file. Node 3 restarts before the reload. After the reload, both nodes
// must have quorum with two of three votes. In the control, node 3 does not restart.
func TestReloadThatRemovesDeviceConfirmsRestartedNode(t *testing.T) {
	requireLongSuite(t)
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

// A reload with all nodes present must not interrupt quorum, whichever way it changes the device.
func TestReloadOfDeviceSectionKeepsQuorum(t *testing.T) {
	requireLongSuite(t)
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
