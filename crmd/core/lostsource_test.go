// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/wire"
)

// An executor loses its history when it is stopped cleanly. The record of the migration
// therefore disappears from the source node, although that node is not fenced.
func TestMigrationTargetIsProbedAfterTheSourceLosesItsHistory(t *testing.T) {
	for _, target := range []string{"node2", "far"} {
		t.Run(target, func(t *testing.T) {
			c := clusterMidMigration(t, target)
			c.abandonMigration(target)
			c.killCRM(2, 500*time.Millisecond)
			c.nodes[2].lrm.restartCleanly()
			c.wantR0On("node1")
		})
	}
}

// The source node of a migration is the DC. It stops r0 locally, and dies before the target node receives the command
// to stop r0.
func TestMigrationTargetIsProbedAfterSourceStopsAndDies(t *testing.T) {
	c := clusterMidMigration(t, "node2")
	c.dropMessage = func(_, _ *simNode, m *wire.Message) bool {
		return m.Invoke != nil && m.Invoke.Action.OnNode == "node2"
	}
	c.abandonMigration("node2")
	c.runFor(3 * time.Second)
	if c.dc() != c.nodes[2] || c.nodes[2].lrm.last["r0"] != "stop" {
		c.fatalf("node3 is not the DC, or has not stopped r0")
	}
	c.dropMessage = nil
	c.killCRM(2, 500*time.Millisecond)
	c.nodes[2].lrm.restartCleanly()
	c.wantR0On("node1")
}
