// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/qdevice/disk"
	"github.com/quorate/quorate/messaging/qdevice/disk/file"
	"github.com/quorate/quorate/messaging/qdevice/heuristics"
)

// electionLab starts a cluster in which each node has its own path to the quorum disk. The node with the highest
// ID opens the disk first, and so becomes the disk's leader.
func electionLab(t *testing.T, count int) (*conformance.Lab, map[messaging.NodeID]*slowPath) {
	shared := &memoryDisk{data: make([]byte, disk.Used(count)*disk.BlockSize)}
	paths := map[messaging.NodeID]*slowPath{}
	var ids []uint32
	for id := 1; id <= count; id++ {
		paths[messaging.NodeID(id)], ids = &slowPath{memoryDisk: shared}, append(ids, uint32(id))
	}
	l := votingLab(t, count, diskSection("/disk"), func(c *engine.Config) {
		self := c.Self
		core := disk.Config{Node: uint32(self), Nodes: ids, Cluster: "lab", Boot: 1, Interval: disk.DefaultInterval, Misses: disk.DefaultMisses}
		device, err := file.New(file.Config{
			Core: core, Timeout: c.Device.Timeout, Checks: &heuristics.Runner{}, Clock: c.Clock, Log: slog.New(slog.DiscardHandler),
			Open: func() (file.Store, error) {
				if int(self) != count {
					time.Sleep(8*time.Second + time.Duration(self)*70*time.Millisecond)
				}
				return paths[self], nil
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		c.Device.Arbiter = device
	})
	time.Sleep(20 * time.Second)
	return l, paths
}

// requireSteadyQuorum stops the leader of the quorum disk, and waits a minute for the election of a new leader. It
// then checks for two minutes that the given healthy node stays quorate.
func requireSteadyQuorum(t *testing.T, l *conformance.Lab, paths map[messaging.NodeID]*slowPath, healthy messaging.NodeID) {
	l.Stop(messaging.NodeID(l.Count))
	time.Sleep(time.Minute)
	const samples = 1200
	quorate := 0
	for range samples {
		if isQuorate(t, l, healthy) {
			quorate++
		}
		time.Sleep(100 * time.Millisecond)
	}
	if quorate < samples {
		t.Errorf("node %d has a healthy path to the disk, but had quorum in only %d of %d samples", healthy, quorate, samples)
	}
	for _, p := range paths {
		p.everyWrite.Store(0)
	}
	time.Sleep(5 * time.Second)
}

// This test checks that a node with slow disk writes does not disturb the election of a new leader for the quorum
// disk. The test delays the writes of node 1, and then stops the current leader, node 3. Node 2 has a healthy path
// to the disk, and must become quorate and stay quorate. The test is repeated for a range of delays. The shortest
// and the longest delays serve as control cases.
func TestDiskLeaderIsElectedDespiteOneSlowNode(t *testing.T) {
	tier.RequireFull(t)
	for _, ms := range []time.Duration{200, 290, 310, 350, 370, 400, 800, 1500} {
		delay := ms * time.Millisecond
		t.Run(delay.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l, paths := electionLab(t, 3)
				paths[1].everyWrite.Store(int64(delay))
				time.Sleep(10 * time.Second)
				requireSteadyQuorum(t, l, paths, 2)
			})
		})
	}
}

// This test checks that two nodes with slow writes do not block the election of the quorum disk's leader. The test
// delays the writes of nodes 1 and 2, as if they shared a slow link to the storage. It then stops the current
// leader, node 4. Node 3 has a healthy path to the disk, and must take over. In the control case, only node 1 is
// slow.
func TestDiskLeaderIsElectedDespiteTwoSlowNodes(t *testing.T) {
	tier.RequireFull(t)
	for _, ms := range []time.Duration{800, 1200, 1500, 2000} {
		delay := ms * time.Millisecond
		t.Run(delay.String(), func(t *testing.T) {
			withControl(t, func(t *testing.T, both bool) {
				l, paths := electionLab(t, 4)
				paths[1].everyWrite.Store(int64(delay))
				if both {
					paths[2].everyWrite.Store(int64(delay))
				}
				time.Sleep(10 * time.Second)
				requireSteadyQuorum(t, l, paths, 3)
			})
		})
	}
}
