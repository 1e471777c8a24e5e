// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"testing"
	"time"
)

// unregisterDevice runs the equivalent of corosync-quorumtool -f on the given nodes.
func (l *deviceLab) unregisterDevice(nodes side) {
	for _, id := range nodes {
		if err := l.Nodes[id].Bus.UnregisterDevice(l.t.Context()); err != nil {
			l.t.Fatal(err)
		}
	}
	time.Sleep(time.Second)
}

// newLabAfterServerOutage starts a cluster whose arbitration server fails for a while. During the outage, the
// administrator unregisters the device on every node. If lowered is true, the administrator also sets the expected
// votes to the number of nodes. Call it in a synctest bubble, where the sleeps only advance the fake clock.
func newLabAfterServerOutage(t *testing.T, all side, lowered bool) *deviceLab {
	t.Helper()
	l := newDeviceLab(t, len(all), serverSection(arbiterHost))
	server := l.servers[arbiterHost]
	server.cut(all...)
	time.Sleep(15 * time.Second)
	l.unregisterDevice(all)
	if lowered {
		if err := l.Nodes[1].Bus.SetExpectedVotes(t.Context(), uint32(len(all))); err != nil {
			t.Fatal(err)
		}
	}
	server.reconnectAll()
	time.Sleep(time.Minute)
	return l
}

// This test checks that a node does not get a second quorum by restarting during a split. The arbitration server of
// three nodes fails. With all nodes present, the administrator unregisters the device on each node and sets the
// expected votes to 3. The server is then repaired. Later, node 3 is cut off from its peers and reboots, as it would
// after a fencing. In the control case, the expected votes are not lowered.
func TestNoSplitBrainAfterIsolatedNodeRegistersQuorumDeviceAgain(t *testing.T) {
	withControl(t, func(t *testing.T, lowered bool) {
		l := newLabAfterServerOutage(t, side{1, 2, 3}, lowered)
		splitInto(l.Lab, side{1, 2}, side{3})
		time.Sleep(15 * time.Second)
		l.Stop(3)
		time.Sleep(30 * time.Second)
		l.Start(3)
		requireOneQuorateSide(t, l.Lab, side{1, 2}, side{3})
	})
}

// This test checks that a reload registers a new quorum device after the former one was unregistered. The arbitration
// server of two nodes fails, and the administrator unregisters the device. The administrator then configures another
// server and reloads. Node 1 must keep quorum when node 2 fails. In the control case, the device is not unregistered.
func TestReloadRegistersReplacementOfUnregisteredQuorumDevice(t *testing.T) {
	withControl(t, func(t *testing.T, unregistered bool) {
		l := newDeviceLab(t, 2, serverSection(arbiterHost))
		l.servers[arbiterHost].cut(1, 2)
		time.Sleep(15 * time.Second)
		if unregistered {
			l.unregisterDevice(side{1, 2})
		}
		l.edit(serverSection("203.0.113.2"))
		l.mustReload()
		time.Sleep(30 * time.Second)
		l.Kill(2)
		time.Sleep(time.Minute)
		if v := currentQuorum(t, l.Nodes[1].Bus); !v.Quorate {
			t.Errorf("node 1 has no quorum with %d of %d votes and the flags %v", v.TotalVotes, v.ExpectedVotes, v.Flags)
		}
	})
}
