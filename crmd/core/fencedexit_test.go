// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks that a controller's exit in maintenance mode does not count as proof that its node was fenced.
// A fence device falsely reports success for a member, and that member shuts down at almost the same moment. In
// maintenance mode, the member's resources keep running after the exit, so they must not be started elsewhere.
func TestControllerExitDuringMaintenanceIsNoProofOfFencing(t *testing.T) {
	parallel(t)
	maintenance := func(c *cluster, value string) {
		c.modify("crm_config", `<cluster_property_set id="o"><nvpair id="m" name="maintenance-mode" value="`+value+`"/></cluster_property_set>`)
	}
	for lead := range variantsBelow(t, 25) {
		c := newCluster(t, 1, 3, fencedConfig()).bootAndSettle()
		n := c.nodes[(c.dc().i+1)%3]
		maintenance(c, "true")
		c.runFor(time.Second)
		c.devicesLie, c.fenceAnswerDelay = true, time.Second
		c.fenceAsOperator(n.i)
		c.waitFor("the false success", time.Second, func() bool { return c.falseSuccessAt > 0 })
		c.devicesLie = false
		c.runFor(c.falseSuccessAt + time.Second - time.Duration(lead)*time.Millisecond - c.now)
		n.shutDown()
		c.runFor(time.Minute)
		maintenance(c, "false")
		c.runFor(time.Minute) // The simulation fails the test if a resource runs twice.
	}
}
