// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// The simulation's checker fails these tests if a resource is started or promoted on a second node.

func TestPromotionWaitsForFencingEvenIfStatusSectionIsLost(t *testing.T) {
	parallel(t)
	scenario := func(c *cluster, host *simNode, loses bool) {
		c.fenceOK = func(string) bool { return false }
		c.killCRM(host.i, time.Hour)
		if c.runFor(10 * time.Second); loses {
			c.loseStatusSection()
		}
		c.runFor(20 * time.Second)
		c.fenceOK = func(string) bool { return true }
		c.waitFor("recovery", 3*time.Minute, func() bool { return !host.up && c.runningOn(promotedOf(cloned)) != "" })
	}
	withControl(t, "bundle", func(t *testing.T, loses bool) {
		c := formedWithBundle(t, "box-1")
		scenario(c, c.remote(c.runningOn(promotedOf(cloned))).far.host, loses)
	})
	withControl(t, "clone", func(t *testing.T, loses bool) {
		c := formedCluster(t, 1, strings.Replace(fencedConfig(), "</resources>", `<clone id="set"><meta_attributes id="sm">
<nvpair id="sp" name="promotable" value="true"/></meta_attributes>`+statefulPrimitive+`</clone></resources>`, 1))
		c.runFor(15 * time.Second)
		scenario(c, c.nodeRunning(promotedOf(cloned)), loses)
	})
}
