// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// These tests cover monitors that have no result yet, although the executor has accepted them.

func TestDelayedMonitorRunsDespiteFrequentTransitions(t *testing.T) {
	parallel(t)
	withAndWithout(t, "record-pending=false", func(t *testing.T, unrecorded bool) {
		config := strings.Replace(withFastMonitors(fencedConfig()), `<op id="r0m"`, `<op id="r0m" start-delay="30s"`, 1)
		if unrecorded {
			config = withoutPendingRecords(config)
		}
		c := newCluster(t, 2, 3, config).bootAndSettle()
		c.churnAttribute(20 * time.Second)
		c.crashResource("r0")
		c.waitFor("the recovery of r0", 10*time.Minute, c.runsOnce("r0"))
	})
}

// This test checks that starting a resource cancels the resource's recurring monitor with role=Stopped. The DC
// changes while that monitor runs for the first time on node3. The new DC does not know about the monitor, and
// starts r0 on node3. If node3 did not cancel the monitor, the monitor would report the running resource as
// failed.
func TestMonitorForStoppedRoleIsCanceledWhenResourceStarts(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2, 3, preferNode(fencedConfig(), "node2", "r0")).bootAndSettle()
	c.setMeta("r0", "migration-threshold", "1")
	c.slow["r0 monitor"] = 15 * time.Second
	c.modify("resources", `<primitive id="r0"><operations><op id="r0i" name="monitor" interval="7s" role="Stopped"/></operations></primitive>`)
	c.awaitAgent(c.nodes[2], "r0", "monitor", time.Minute)
	clear(c.slow)
	c.placeR0("node3")
	c.killCRM(c.dc().i, 100*time.Millisecond)
	c.runFor(2 * time.Minute)
	if c.runningOn("r0") != "node3" || c.countLogged("node3 stopped r0") > 0 {
		c.fatalf("r0 did not keep running on node3")
	}
}
