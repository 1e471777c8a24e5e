// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// The migration is abandoned, so r0 must stop on both nodes and start again on the remote
// node "far". Meanwhile the connection to "far" must move off the node that shuts down.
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
