// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/qdevice/disk"
	"github.com/quorate/quorate/messaging/qdevice/disk/file"
	"github.com/quorate/quorate/messaging/qdevice/heuristics"
)

// This test checks that the leader of the quorum disk reruns its health checks (heuristics) after a network split. The
// leader is the node that controls the disk's vote, here node 1. The test isolates node 1 and makes its health check
// fail, so node 2 must get the vote. If node 1 relied on the result from before the split, it would keep the vote and
// fence node 2, which is healthy. Node 1 would give up the vote only later, after its next periodic health check.
func TestLeaderOfQuorumDiskRerunsHeuristicsAfterSplit(t *testing.T) {
	withControl(t, func(t *testing.T, fails bool) {
		broken := filepath.Join(t.TempDir(), "broken")
		shared := &memoryDisk{data: make([]byte, disk.Used(2)*disk.BlockSize)}
		l := votingLab(t, 2, "device {\nmodel: disk\ndisk {\npath: /disk\n}\n}", func(c *engine.Config) {
			log := slog.New(slog.DiscardHandler)
			check := heuristics.Check{Name: "network", Argv: []string{"/bin/sh", "-c", "true"}}
			if c.Self == 1 {
				check.Argv = []string{"/bin/sh", "-c", `test ! -e "$0"`, broken}
			}
			device, err := file.New(file.Config{
				Core: disk.Config{
					Node: uint32(c.Self), Nodes: []uint32{1, 2}, Cluster: "lab", Boot: 1,
					Interval: disk.DefaultInterval, Misses: disk.DefaultMisses,
				},
				Checks:     &heuristics.Runner{Checks: []heuristics.Check{check}, Log: log},
				CheckEvery: 30 * time.Second, CheckLimit: 5 * time.Second,
				Timeout: c.Device.Timeout, Clock: c.Clock, Log: log,
				Open: func() (file.Store, error) { return shared, nil },
			})
			if err != nil {
				t.Fatal(err)
			}
			c.Device.Arbiter = device
		})
		time.Sleep(10 * time.Second)
		winner, loser := side{1}, side{2}
		if fails {
			winner, loser = loser, winner
			if err := os.WriteFile(broken, nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		won, lost := watchFor(t, l, loser[0], 1, true), watchFor(t, l, winner[0], 0, false)
		synctest.Wait()
		splitInto(l, winner, loser)
		requireOneQuorateSide(t, l, winner, loser)
		if won.Load() {
			t.Errorf("node %d had quorum by itself", loser[0])
		}
		if lost.Load() {
			t.Errorf("node %d lost quorum", winner[0])
		}
	})
}
