// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"errors"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/qdevice/disk"
	"github.com/quorate/quorate/messaging/qdevice/disk/file"
	"github.com/quorate/quorate/messaging/qdevice/heuristics"
)

// A slowPath is one node's path to a quorum disk. The test can delay or break it.
type slowPath struct {
	*memoryDisk
	everyWrite, nextRead atomic.Int64 // delays in nanoseconds
	broken               atomic.Bool
}

func (p *slowPath) Read(into []byte) error {
	time.Sleep(time.Duration(p.nextRead.Swap(0)))
	return p.memoryDisk.Read(into)
}

func (p *slowPath) Write(block int, data []byte) error {
	if p.broken.Load() {
		return errors.New("the path is broken")
	}
	time.Sleep(time.Duration(p.everyWrite.Load()))
	return p.memoryDisk.Write(block, data)
}

// slowPathLab starts three nodes with a quorum disk that has two votes. Node 1 becomes the disk's leader. The
// function returns the lab and node 1's path to the disk.
func slowPathLab(t *testing.T) (*conformance.Lab, *slowPath) {
	shared := &memoryDisk{data: make([]byte, disk.Used(3)*disk.BlockSize)}
	path := &slowPath{memoryDisk: shared}
	l := votingLab(t, 3, diskSection("/disk"), func(c *engine.Config) {
		core := disk.Config{
			Node: uint32(c.Self), Nodes: []uint32{1, 2, 3}, Cluster: "lab", Boot: 1,
			Interval: disk.DefaultInterval, Misses: disk.DefaultMisses,
		}
		device, err := file.New(file.Config{
			Core: core, Timeout: c.Device.Timeout, Checks: &heuristics.Runner{}, Clock: c.Clock, Log: slog.New(slog.DiscardHandler),
			Open: func() (file.Store, error) {
				time.Sleep(time.Duration(core.Node) * 100 * time.Millisecond)
				if core.Node == 1 {
					return path, nil
				}
				return shared, nil
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		c.Device.Arbiter = device
	})
	time.Sleep(10 * time.Second)
	return l, path
}

// This test checks that a healthy node gets the quorum disk's vote even if another node has a slow path to the disk.
// The writes of node 1 become too slow for node 1 to act as the disk's leader, and then node 3 stops. Node 2 has a
// healthy path, so node 2 must take over as leader and have quorum. In the control case, the writes of node 1 fail
// instead of being slow.
func TestHealthyNodeReplacesSlowLeaderOfQuorumDisk(t *testing.T) {
	withControl(t, func(t *testing.T, slow bool) {
		l, path := slowPathLab(t)
		path.everyWrite.Store(int64(800 * time.Millisecond))
		path.broken.Store(!slow)
		time.Sleep(time.Minute)
		l.Stop(3)
		time.Sleep(5 * time.Minute)
		if !isQuorate(t, l, 2) {
			t.Error("node 2 has a healthy path to the disk, but no quorum after five minutes")
		}
		path.everyWrite.Store(0)
		time.Sleep(time.Second)
	})
}

// This test checks that no node loses quorum because of one slow read by the leader of the quorum disk. Nodes 1
// and 2 depend on the disk's vote. One read by the leader, node 1, takes 1.1 s, which is well within the leader's
// lease of 3 s. Node 2 keeps writing to its slot on the disk, so both nodes must keep quorum. In the control case,
// the read takes 0.9 s.
func TestQuorumSurvivesOneSlowReadByDiskLeader(t *testing.T) {
	withControl(t, func(t *testing.T, slower bool) {
		l, path := slowPathLab(t)
		l.Stop(3)
		time.Sleep(15 * time.Second)
		lost1, lost2 := watchFor(t, l, 1, 0, false), watchFor(t, l, 2, 0, false)
		delay := 900 * time.Millisecond
		if slower {
			delay = 1100 * time.Millisecond
		}
		path.nextRead.Store(int64(delay))
		time.Sleep(15 * time.Second)
		if lost1.Load() || lost2.Load() {
			t.Errorf("quorum was lost: on node 1 %v, on node 2 %v", lost1.Load(), lost2.Load())
		}
	})
}
