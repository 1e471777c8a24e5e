// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/qdevice/disk"
	"github.com/quorate/quorate/messaging/qdevice/disk/file"
	"github.com/quorate/quorate/messaging/qdevice/heuristics"
)

// A stallingDisk is a node's path to a fake quorum disk. Every read blocks until the time in the resumeAt field.
type stallingDisk struct {
	*memoryDisk
	resumeAt atomic.Pointer[time.Time]
}

func (d *stallingDisk) Read(into []byte) error {
	if at := d.resumeAt.Load(); at != nil {
		time.Sleep(time.Until(*at))
	}
	return d.memoryDisk.Read(into)
}

// stallingDiskLab starts a cluster with a quorum disk, and makes node 1 the disk's leader. It returns each node's
// stallingDisk. The argument "checks" holds the health checks (heuristics) of each node. A node without an entry has no
// health checks.
func stallingDiskLab(t *testing.T, count int, checks map[messaging.NodeID]*heuristics.Runner,
) (*conformance.Lab, map[messaging.NodeID]*stallingDisk) {
	t.Helper()
	shared := &memoryDisk{data: make([]byte, disk.Used(count)*disk.BlockSize)}
	paths := map[messaging.NodeID]*stallingDisk{}
	var boots uint64
	l := votingLab(t, count, diskSection("/disk"), func(c *engine.Config) {
		boots++
		path := &stallingDisk{memoryDisk: shared}
		paths[c.Self] = path
		core := disk.Config{Node: uint32(c.Self), Cluster: "lab", Boot: boots, Interval: disk.DefaultInterval, Misses: disk.DefaultMisses}
		for _, n := range c.Nodes {
			core.Nodes = append(core.Nodes, uint32(n.ID))
		}
		runner := checks[c.Self]
		if runner == nil {
			runner = &heuristics.Runner{}
		}
		device, err := file.New(file.Config{
			Core: core, Timeout: c.Device.Timeout, Clock: c.Clock, Log: slog.New(slog.DiscardHandler),
			Checks: runner, CheckEvery: 30 * time.Second, CheckLimit: 5 * time.Second,
			Open: func() (file.Store, error) {
				time.Sleep(time.Duration(core.Node) * 100 * time.Millisecond)
				return path, nil
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		c.Device.Arbiter = device
	})
	time.Sleep(10 * time.Second)
	return l, paths
}

// This test checks that an isolated node does not get the quorum disk's vote when the disk
// resumes after a stall. Reads from the disk stall for 6 s on all nodes. When the stall
// begins, node 3 is separated from nodes 1 and 2. Node 3 must never be quorate alone, because
// it would fence the larger partition. In the fault case, the disk resumes for node 3 first,
// 50 ms before the other nodes. In the control case, it resumes for node 3 last.
func TestIsolatedNodeStaysInquorateAfterDiskStall(t *testing.T) {
	withControl(t, func(t *testing.T, isFirst bool) {
		l, paths := stallingDiskLab(t, 3, nil)
		resume := time.Now().Add(6 * time.Second)
		isolated := resume.Add(50 * time.Millisecond)
		if isFirst {
			isolated = resume.Add(-50 * time.Millisecond)
		}
		paths[1].resumeAt.Store(&resume)
		paths[2].resumeAt.Store(&resume)
		paths[3].resumeAt.Store(&isolated)
		splitInto(l, side{1, 2}, side{3})
		var alone time.Duration
		for range 3000 {
			time.Sleep(10 * time.Millisecond)
			if v := currentViewOf(t, l, 3); v.Quorate && !v.Nodes[0].Member {
				alone += 10 * time.Millisecond
			}
		}
		requireOneQuorateSide(t, l, side{1, 2}, side{3})
		if alone > 0 {
			t.Errorf("node 3 had quorum by itself for %s while the larger partition was writing to the disk", alone)
		}
	})
}

// This test checks that a healthy node gets the quorum disk's vote if a health check
// (heuristic) hangs on the disk's leader. The leader is the node that controls the vote. The
// fake health check ignores its deadline, like a program that is blocked in uninterruptible
// I/O. In the control case, the health check fails at its deadline.
func TestHealthyNodeGetsQuorumDiskVoteIfHeuristicsHangOnTheLeader(t *testing.T) {
	withControl(t, func(t *testing.T, hangs bool) {
		var isBroken atomic.Bool
		release := make(chan struct{})
		defer close(release)
		runner := &heuristics.Runner{
			Checks: []heuristics.Check{{Name: "storage", Pings: []netip.Addr{netip.MustParseAddr("192.0.2.1")}}},
			Log:    slog.New(slog.DiscardHandler),
			Probe: func(ctx context.Context, _ netip.Addr) error {
				if !isBroken.Load() {
					return nil
				}
				<-ctx.Done()
				if hangs {
					<-release
				}
				return errors.New("no answer")
			},
		}
		l, _ := stallingDiskLab(t, 2, map[messaging.NodeID]*heuristics.Runner{1: runner})
		isBroken.Store(true)
		splitInto(l, side{1}, side{2})
		time.Sleep(5 * time.Minute)
		if !isQuorate(t, l, 2) {
			t.Errorf("the healthy node 2 has no quorum after five minutes (node 1 has quorum: %v)", isQuorate(t, l, 1))
		}
	})
}
