// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/qdevice/disk"
	"github.com/quorate/quorate/messaging/qdevice/disk/file"
	"github.com/quorate/quorate/messaging/qdevice/heuristics"
)

// A hangingStore is a store for ring numbers that simulates a hung disk. Once the hangs field is
// set, writes block until the resume channel is closed.
type hangingStore struct {
	engine.RingStore
	hangs  atomic.Bool
	resume chan struct{}
}

func (s *hangingStore) Save(seq uint64) error {
	if s.hangs.Load() {
		<-s.resume
	}
	return s.RingStore.Save(seq)
}

// attachSharedDisk returns a function that gives each of three nodes the same quorum disk.
func attachSharedDisk(t *testing.T) func(*engine.Config) {
	shared := &memoryDisk{data: make([]byte, disk.Used(3)*disk.BlockSize)}
	var boot uint64
	return func(c *engine.Config) {
		boot++
		device, err := file.New(file.Config{
			Core: disk.Config{
				Node: uint32(c.Self), Nodes: []uint32{1, 2, 3}, Cluster: "lab", Boot: boot,
				Interval: disk.DefaultInterval, Misses: disk.DefaultMisses,
			},
			Timeout: c.Device.Timeout, Checks: &heuristics.Runner{}, Clock: c.Clock, Log: slog.New(slog.DiscardHandler),
			Open: func() (file.Store, error) { return shared, nil },
		})
		if err != nil {
			t.Fatal(err)
		}
		c.Device.Arbiter = device
	}
}

// This test checks that a node gives up the quorum device's vote if its local disk hangs, so that the other nodes can
// get the vote. The test makes node 1's local disk hang, and restarts either node 1 or node 3. After the restart, node
// 1 has to save a new ring number, so node 1 blocks and cannot form a ring. Node 2 must keep quorum. Once the disk
// recovers, node 1 must get the device's vote again.
func TestNodeWithHungDiskReleasesVoteOfQuorumDevice(t *testing.T) {
	tier.RequireFull(t)
	const diskDevice = "device {\nmodel: disk\ndisk {\npath: /disk\n}\n}"
	for name, tc := range map[string]struct {
		options string
		restart side
	}{
		"server, other node restarts": {lmsDevice, side{3}},
		"server, node restarts":       {lmsDevice, side{1}},
		"disk, other node restarts":   {diskDevice, side{3}},
		"disk, node restarts":         {diskDevice, side{1}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				attach := newWitness().attach
				if tc.options == diskDevice {
					attach = attachSharedDisk(t)
				}
				store := &hangingStore{resume: make(chan struct{})}
				l := votingLab(t, 3, tc.options, func(c *engine.Config) {
					attach(c)
					if c.Self == 1 && store.RingStore == nil {
						store.RingStore = c.Ring
					}
					if c.Self == 1 {
						c.Ring = store
					}
				})
				time.Sleep(10 * time.Second)
				store.hangs.Store(true)
				l.Stop(tc.restart[0])
				l.Start(tc.restart[0])
				time.Sleep(time.Second)
				lost := watchFor(t, l, 2, 0, false)
				time.Sleep(time.Minute)
				l.Stop(3)
				time.Sleep(time.Minute)
				if lost.Load() {
					t.Error("node 2 lost quorum")
				}
				l.Start(3)
				close(store.resume)
				l.AwaitWhole()
				time.Sleep(time.Minute)
				if v := currentViewOf(t, l, 1); v.TotalVotes != v.ExpectedVotes {
					t.Errorf("after its recovery, node 1 has %d of %d votes", v.TotalVotes, v.ExpectedVotes)
				}
			})
		})
	}
}
