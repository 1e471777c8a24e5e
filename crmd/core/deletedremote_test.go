// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/step"
)

// The simulation's checker fails the tests in this file if r0 starts on another node while r0 is still running on the
// remote node.

const farConnection = "//primitive[@id='far']"

// powerCycleClusterNodes crashes all cluster nodes and boots them with a CIB whose status section is empty. The
// remote node keeps running.
func (c *cluster) powerCycleClusterNodes() {
	stored := document.Clone(c.dc().root)
	stored.RemoveChild(document.Child(stored, "status"))
	document.Add(stored, "status")
	for i := range c.nodes {
		c.crash(i)
	}
	c.runFor(2 * time.Second)
	for _, n := range c.nodes {
		c.bootWithoutController(n.i)
		n.root = stored
		n.startCRM()
	}
	c.runFor(time.Minute)
}

func TestRemoteNodeDeletionInMaintenanceIsSafe(t *testing.T) {
	parallel(t)
	for name, steps := range namedVariants(t, map[string]func(c *cluster){
		"cold start": func(c *cluster) {
			c.deleteAndSettle(farConnection)
			c.powerCycleClusterNodes()
		},
		"deleted with its entry": func(c *cluster) {
			c.deleteAndSettle(farConnection)
			c.deleteAndSettle(farEntry)
			c.powerCycleClusterNodes()
		},
		"deleted after the cold start": func(c *cluster) {
			c.powerCycleClusterNodes()
			c.deleteAndSettle(farConnection)
		},
		"removal requested after the cold start": func(c *cluster) {
			c.deleteAndSettle(farConnection)
			c.powerCycleClusterNodes()
			c.dc().handleEvent(step.RemoveNode{Token: 7777, Node: "far"})
		},
		"lost status section": func(c *cluster) {
			c.cutRemote(c.remote("far"), time.Hour)
			c.runFor(time.Minute)
			c.deleteAndSettle(farConnection)
			c.loseStatusSection()
		},
	}) {
		t.Run(name, func(t *testing.T) {
			c := withEditedRemotes(t)
			c.setClusterOption("maintenance-mode", "true")
			c.runFor(5 * time.Second)
			steps(c)
			c.runFor(time.Minute)
			c.wantFencings("far", 0)
			c.setClusterOption("maintenance-mode", "false")
			c.runFor(time.Minute)
			c.wantFencings("far", 1)
			c.waitFor("recovery", time.Minute, c.allRunning)
			c.powerCycleClusterNodes()
			c.wantFencings("far", 1)
		})
	}
}

func TestDeletedRemoteNodeIsNotFencedAfterAColdStart(t *testing.T) {
	parallel(t)
	c := withEditedRemotes(t)
	c.deleteAndSettle(farConnection)
	c.powerCycleClusterNodes()
	c.waitFor("recovery", time.Minute, c.allRunning)
	c.wantFencings("far", 0)
}
