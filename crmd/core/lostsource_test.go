// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/wire"
)

// This test checks that the cluster finds a resource on the target node of an abandoned migration, even if the
// record of the migration is lost. The record is lost because the executor on the source node restarts cleanly. No
// node is fenced.
func TestMigrationTargetIsProbedAfterSourceLosesHistory(t *testing.T) {
	parallel(t)
	for _, target := range variants(t, []string{"node2", "far"}) {
		t.Run(target, func(t *testing.T) {
			c := clusterMidMigration(t, target)
			c.abandonMigration(target)
			c.killCRM(2, 500*time.Millisecond)
			c.nodes[2].lrm.restartCleanly()
			c.wantR0On("node1")
		})
	}
}

// This test checks that a new DC finds r0 on the target node of an abandoned migration. The source node, node3, is
// also the DC. Node3 stops r0 locally, and its controller dies before the target node has received the command to
// stop r0.
func TestMigrationTargetIsProbedAfterSourceControllerDies(t *testing.T) {
	parallel(t)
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
