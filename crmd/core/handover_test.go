// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks the recovery from an abandoned migration whose source is the remote node "far". Just as the
// migration of r0 is abandoned, the cluster node that hosts the connection to "far" shuts down. The connection
// must move to another cluster node. Then r0 must be stopped on both the source and the target of the migration,
// and be started again on "far".
func TestAbandonedMigrationIsRecoveredEvenIfTheRemoteConnectionMoves(t *testing.T) {
	parallel(t)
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
