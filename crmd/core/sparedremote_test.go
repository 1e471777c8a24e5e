// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd"
)

// The simulation's checker reports an error if r0 starts on a second node while r0 is still running on the remote node.
func TestUnreachableRemoteNodeInMaintenanceSurvivesColdStart(t *testing.T) {
	parallel(t)
	const params = `<instance_attributes id="far-p">`
	ofNode := func(c *cluster, value string) {
		c.modify("nodes", `<node id="far" uname="far" type="remote"><instance_attributes id="upkeep">
<nvpair id="upkeep-1" name="maintenance" value="`+value+`"/></instance_attributes></node>`)
	}
	for name, tc := range namedVariants(t, map[string]struct {
		setMaintenance func(c *cluster, value string)
		reconnect      string
	}{
		"node":               {ofNode, ""},
		"reconnect_interval": {ofNode, `<nvpair id="far-r" name="reconnect_interval" value="10s"/>`},
		"connection":         {func(c *cluster, value string) { c.setMeta("far", "maintenance", value) }, ""},
	}) {
		withControl(t, name+", and the node returns", func(t *testing.T, returns bool) {
			c := withEditedRemotes(t, params, params+tc.reconnect)
			tc.setMaintenance(c, "true")
			c.runFor(5 * time.Second)
			outage, fencings := time.Hour, 1
			if returns {
				outage, fencings = 5*time.Minute, 0
			}
			c.cutRemote(c.remote("far"), outage)
			c.powerCycleClusterNodes()
			c.runFor(6 * time.Minute)
			if tc.reconnect == "" {
				c.cleanUp(crmd.CleanupRequest{Resource: "far"})
				c.runFor(time.Minute)
			}
			c.wantFencings("far", 0)
			tc.setMaintenance(c, "false")
			c.runFor(3 * time.Minute)
			c.wantFencings("far", fencings)
			c.waitFor("recovery", time.Minute, c.allRunning)
		})
	}
}
