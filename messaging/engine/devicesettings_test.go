// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/qdevice/disk"
	"github.com/quorate/quorate/messaging/qdevice/disk/file"
	"github.com/quorate/quorate/messaging/qdevice/heuristics"
	"github.com/quorate/quorate/messaging/server/wire"
)

// useDiskInterval makes a node write to the quorum disk "/a" at the given interval. Package node applies the
// setting disk.interval in the same way.
func (l *deviceLab) useDiskInterval(c *engine.Config, interval time.Duration) {
	core := disk.Config{
		Node: uint32(c.Self), Nodes: []uint32{1, 2}, Cluster: "lab", Boot: l.boots.Add(1), Interval: interval, Misses: disk.DefaultMisses,
	}
	shared := l.disks["/a"]
	var err error
	c.Device.Arbiter, err = file.New(file.Config{
		Core: core, Timeout: c.Device.Timeout, Checks: &heuristics.Runner{}, Clock: c.Clock, Log: c.Log,
		Open: func() (file.Store, error) { return shared, nil },
	})
	if err != nil {
		l.t.Error(err)
	}
}

// This test checks that there is no split brain if two nodes write to the quorum disk at different intervals. The
// test lowers disk.interval in corosync.conf from 500 ms to 50 ms, and restarts only node 2. The network then
// splits, and at most one node may keep quorum. The control case does not change the interval.
func TestNoSplitBrainWhenDiskWriteIntervalsDiffer(t *testing.T) {
	tier.RequireFull(t)
	withControl(t, func(t *testing.T, edits bool) {
		l := newDeviceLab(t, 2, diskSection("/a"))
		if tune := l.Tune; edits {
			l.edit("device {\nmodel: disk\ndisk {\npath: /a\ninterval: 50\n}\n}")
			l.Tune = func(c *engine.Config) {
				tune(c)
				l.useDiskInterval(c, 50*time.Millisecond)
			}
		}
		l.restartNode(2)
		splitInto(l.Lab, side{1}, side{2})
		var both time.Duration
		for range 1200 {
			time.Sleep(50 * time.Millisecond)
			if isQuorate(t, l.Lab, 1) && isQuorate(t, l.Lab, 2) {
				both += 50 * time.Millisecond
			}
		}
		t.Logf("both nodes reported quorum for %v", both)
		requireOneQuorateSide(t, l.Lab, side{1}, side{2})
	})
}

// This test checks that there is no split brain while a three-node cluster switches from last_man_standing to an
// arbitration server. After corosync.conf has been edited, node 3 stops, and then node 2 stops. Both nodes start
// with the new file while they cannot reach node 1, which still runs the old configuration. At most one side may
// have quorum. The control case does not edit the file.
func TestNoSplitBrainWhenDeviceReplacesLastManStanding(t *testing.T) {
	tier.RequireFull(t)
	withControl(t, func(t *testing.T, edits bool) {
		l := newDeviceLab(t, 3, "last_man_standing: 1\nauto_tie_breaker: 1\nwait_for_all: 1")
		if edits {
			l.edit(serverSection(arbiterHost))
		}
		l.Stop(3)
		time.Sleep(time.Minute)
		l.Stop(2)
		time.Sleep(time.Minute)
		splitInto(l.Lab, side{1}, side{2, 3})
		l.Start(2)
		l.Start(3)
		requireOneQuorateSide(t, l.Lab, side{1}, side{2, 3})
	})
}

// This test checks that there is no split brain if an administrator sets the expected votes while two nodes use
// different arbitration servers. Node 2 restarts with a new server, and the network splits. The administrator then sets
// the expected votes on node 2 to their current value. At most one side may have quorum. The control case does not set
// the expected votes.
func TestSettingExpectedVotesAfterASplitIsSafe(t *testing.T) {
	tier.RequireFull(t)
	withControl(t, func(t *testing.T, setsVotes bool) {
		l := newDeviceLab(t, 2, serverSection(arbiterHost))
		l.edit(serverSection("203.0.113.2"))
		l.restartNode(2)
		splitInto(l.Lab, side{1}, side{2})
		time.Sleep(time.Minute)
		if setsVotes {
			t.Log("the command returned:", l.Nodes[2].Bus.SetExpectedVotes(t.Context(), 3))
		}
		requireOneQuorateSide(t, l.Lab, side{1}, side{2})
	})
}

// This test checks that the quorum view tells clients how many votes the quorum device has. cibd needs that number
// to distinguish the votes of absent nodes from the votes of the device.
func TestQuorumViewIncludesDeviceVotes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newDeviceLab(t, 2, serverSection(arbiterHost))
		status, err := l.Nodes[1].Bus.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if v := wire.ToView(wire.FromView(status.View)); v.DeviceVotes != 1 || v.ExpectedVotes != 3 {
			t.Errorf("the device has %d of %d expected votes, want 1 of 3", v.DeviceVotes, v.ExpectedVotes)
		}
	})
}
