// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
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

// A memoryDisk is a fake quorum disk that all nodes share.
type memoryDisk struct {
	mu   sync.Mutex
	data []byte
}

func (d *memoryDisk) Close() error { return nil }

func (d *memoryDisk) Read(into []byte) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	copy(into, d.data)
	return nil
}

func (d *memoryDisk) Write(block int, data []byte) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	copy(d.data[block*disk.BlockSize:], data)
	return nil
}

// diskLab starts three nodes with a quorum disk that has two votes. The nodes open the disk one after another, with
// the given delay between them. Node 1 is first and becomes the disk's leader.
func diskLab(t *testing.T, lag time.Duration) *conformance.Lab {
	t.Helper()
	shared := &memoryDisk{data: make([]byte, disk.Used(3)*disk.BlockSize)}
	l := votingLab(t, 3, "device {\nmodel: disk\ndisk {\npath: /disk\n}\n}", func(c *engine.Config) {
		core := disk.Config{Node: uint32(c.Self), Cluster: "lab", Boot: 1, Interval: disk.DefaultInterval, Misses: disk.DefaultMisses}
		for _, n := range c.Nodes {
			core.Nodes = append(core.Nodes, uint32(n.ID))
		}
		device, err := file.New(file.Config{
			Core: core, Timeout: c.Device.Timeout, Checks: &heuristics.Runner{}, Clock: c.Clock, Log: slog.New(slog.DiscardHandler),
			Open: func() (file.Store, error) {
				time.Sleep(time.Duration(core.Node) * lag)
				return shared, nil
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		c.Device.Arbiter = device
	})
	time.Sleep(10 * time.Second)
	return l
}

// atEachPhase runs a scenario five times, with delays that are spread evenly between zero and
// the given period. In the quick tier, it runs the scenario only once, with a delay of zero.
func atEachPhase(t *testing.T, period time.Duration, scenario func(t *testing.T, delay time.Duration)) {
	phases := time.Duration(5)
	if !tier.IsFull() {
		phases = 1
	}
	for i := range phases {
		delay := period * i / phases
		t.Run(fmt.Sprint(delay), func(t *testing.T) { synctest.Test(t, func(t *testing.T) { scenario(t, delay) }) })
	}
}

// watchFor watches a node's quorum views in the background, and returns a flag. The flag becomes true once the
// node has a view with the given number of members and the given quorum state. If the size argument is 0, any
// number of members matches.
func watchFor(t *testing.T, l *conformance.Lab, id messaging.NodeID, size int, quorate bool) *atomic.Bool {
	t.Helper()
	w, err := l.Nodes[id].Bus.WatchQuorum(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var seen atomic.Bool
	go func() {
		for {
			v, err := w.Next(t.Context())
			if err != nil {
				return
			}
			members := 0
			for _, n := range v.Nodes {
				if n.Member {
					members++
				}
			}
			if v.Quorate == quorate && (size == 0 || members == size) {
				seen.Store(true)
			}
		}
	}()
	return &seen
}

// This test checks that the majority keeps quorum when the leader of the quorum disk is isolated. The leader is the
// node whose partition gets the disk's vote. The test separates the leader, node 1, from nodes 2 and 3. Node 1 needs a
// short time to give up the disk's vote, but must not be quorate alone even during that time. Otherwise, node 1 would
// fence nodes 2 and 3, and those nodes would lose quorum and stop their resources.
func TestMajorityKeepsQuorumWhenDiskLeaderIsIsolated(t *testing.T) {
	atEachPhase(t, disk.DefaultInterval, func(t *testing.T, delay time.Duration) {
		l := diskLab(t, 100*time.Millisecond)
		time.Sleep(delay)
		won, lost2, lost3 := watchFor(t, l, 1, 1, true), watchFor(t, l, 2, 0, false), watchFor(t, l, 3, 0, false)
		splitInto(l, side{1}, side{2, 3})
		requireOneQuorateSide(t, l, side{1}, side{2, 3})
		if won.Load() {
			t.Error("node 1 had quorum by itself")
		}
		if lost2.Load() || lost3.Load() {
			t.Error("the majority lost quorum")
		}
	})
}

func TestDiskLeaderKeepsQuorumWhenAllOtherNodesFail(t *testing.T) {
	atEachPhase(t, disk.DefaultInterval, func(t *testing.T, delay time.Duration) {
		for _, stopped := range []bool{true, false} {
			l := diskLab(t, 100*time.Millisecond)
			time.Sleep(delay)
			lost := watchFor(t, l, 1, 0, false)
			splitInto(l, side{1}, side{2}, side{3})
			if stopped {
				l.Stop(2)
				l.Stop(3)
			}
			requireOneQuorateSide(t, l, side{1})
			if lost.Load() {
				t.Errorf("node 1 lost quorum (other nodes stopped: %v)", stopped)
			}
			l.StopAll()
		}
	})
}

// This test checks that a node keeps quorum while it takes over as leader of the quorum disk. Nodes 1 and 2 depend
// on the disk's vote, and node 1, the leader, stops. The vote is not renewed during the takeover. Node 2 must stay
// quorate even if the takeover lasts longer than device.timeout.
func TestQuorumSurvivesChangeOfDiskLeader(t *testing.T) {
	atEachPhase(t, 5*time.Second, func(t *testing.T, delay time.Duration) {
		l := diskLab(t, 400*time.Millisecond)
		l.Stop(3)
		time.Sleep(10700*time.Millisecond + delay)
		lost := watchFor(t, l, 2, 0, false)
		l.Stop(1)
		requireOneQuorateSide(t, l, side{2})
		if lost.Load() {
			t.Error("node 2 lost quorum")
		}
	})
}

// This test checks that a node is quorate as soon as it rejoins the leader of the quorum disk. After a split, node
// 1 has the disk's vote and node 2 does not. The network then heals. If node 2 were inquorate in the merged ring
// even briefly, node 2 could become the DC and stop node 1's resources for lack of quorum.
func TestNodeRegainsQuorumImmediatelyWhenPartitionHeals(t *testing.T) {
	atEachPhase(t, disk.DefaultInterval, func(t *testing.T, delay time.Duration) {
		l := diskLab(t, 400*time.Millisecond)
		l.Stop(3)
		time.Sleep(10 * time.Second)
		splitInto(l, side{1}, side{2})
		time.Sleep(20*time.Second + delay)
		lacked := watchFor(t, l, 2, 2, false)
		splitInto(l, side{1, 2})
		requireOneQuorateSide(t, l, side{1, 2})
		if lacked.Load() {
			t.Error("node 2 had no quorum in the ring of the leader")
		}
	})
}
