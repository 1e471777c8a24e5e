// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// A migration of r0 away from the remote node "far" is abandoned, and the cluster node that hosts the connection to
// "far" shuts down at the same time. The connection must move to another node. The resource must stop on both the
// source and the target, and start again on "far".
func TestMigrationSurvivesShutdownOfRemoteConnectionHost(t *testing.T) {
	c := clusterMidMigration(t, "far")
	c.wantR0On("far")
	holder := c.nodes[c.holderOf(c.remote("far"))]
	c.slow["r0 migrate_to"] = 3 * time.Second
	c.placeR0(holder.name)
	c.awaitAgent(c.remote("far"), "r0", "migrate_to", time.Second)
	c.placeR0("far")
	holder.shutDown()
	c.waitFor("shutdown", time.Minute, holder.hasLeft)
	c.wantR0On("far")
}
