// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/qdevice/disk"
)

// This test checks that a node that has just restarted keeps quorum when its only peer shuts
// down. Node 1, the leader of the quorum disk, restarts, and the disk then needs several
// seconds before it votes again. Node 2 must delay its shutdown until node 1 has that vote. In
// the control case, node 1 already has the vote when node 2 begins to shut down.
func TestShutdownWaitsUntilQuorumDeviceHasVotedForPeer(t *testing.T) {
	for name, tc := range map[string]struct {
		pause    time.Duration
		wantWait bool
	}{"control": {15 * time.Second, false}, "just restarted": {time.Second, true}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newDeviceLab(t, 2, diskSection("/a"))
				tune, timing := l.Tune, disk.Config{Interval: disk.DefaultInterval, Misses: disk.DefaultMisses}
				l.Tune = func(c *engine.Config) {
					tune(c)
					c.Device.Failover = timing.Failover()
				}
				l.StopAll()
				l.StartAll()
				time.Sleep(15 * time.Second)
				l.Stop(1)
				l.Start(1)
				l.AwaitWhole()
				time.Sleep(tc.pause)
				waited := false
				l.Nodes[2].Engine.PrepareToLeave(t.Context(), func() { waited = true })
				l.Stop(2)
				if waited != tc.wantWait {
					t.Errorf("waited = %v, want %v", waited, tc.wantWait)
				}
				for range 200 {
					if status, err := l.Nodes[1].Bus.Status(t.Context()); err != nil || !status.View.Quorate {
						t.Fatalf("node 1 has lost quorum: %+v, %v", status.View, err)
					}
					time.Sleep(50 * time.Millisecond)
				}
			})
		})
	}
}
