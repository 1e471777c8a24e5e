// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
)

func withOption(config, name, value string) string {
	return strings.Replace(config, "</cluster_property_set>", `<nvpair id="`+name+`" name="`+name+`" value="`+value+`"/></cluster_property_set>`, 1)
}

func TestShutdownLockPinsResourcesToNode(t *testing.T) {
	parallel(t)
	for _, end := range variants(t, []string{"return", "limit", "refresh"}) {
		c := formedCluster(t, 5, withOption(withOption(fencedConfig(), "shutdown-lock", "true"), "shutdown-lock-limit", "2min"))
		n := c.nodes[c.runningOn("r0")[4]-'1']
		n.shutDown()
		c.waitFor("drain", 5*time.Second, n.hasLeft)
		c.crash(n.i)
		// The constraint below makes r0 prefer another node, so only the shutdown lock keeps r0 from starting there.
		c.runFor(2 * time.Second)
		c.modify("constraints", `<rsc_location id="rather-not" rsc="r0" node="`+c.dc().name+`" score="5"/>`)
		if c.runFor(time.Minute); c.runningOn("r0") != "" {
			c.fatalf("r0 is locked to %s, and runs on %s", n.name, c.runningOn("r0"))
		}
		switch end {
		case "return":
			c.boot(n.i)
			c.waitFor("r0 at home", 2*time.Second, func() bool { return c.runningOn("r0") == n.name })
			c.runFor(time.Second)
			c.crash(n.i) // The shutdown lock has ended.
		case "limit":
			c.runFor(time.Minute)
		case "refresh":
			c.dc().handleEvent(step.Cleanup{Token: 1 << 41, Req: crmd.CleanupRequest{Resource: "r0", Node: n.name}})
		}
		c.waitFor("r0 elsewhere after "+end, 5*time.Second, func() bool { return c.isIdle() && c.allRunning() })
	}
}

func TestExpiredFailureLeavesNoRecord(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 6, strings.Replace(unfencedConfig(), "<operations>",
		`<meta_attributes id="m"><nvpair id="m1" name="failure-timeout" value="30s"/></meta_attributes><operations>`, 1))
	recorded := func() bool { return document.ByID(c.dc().root, "lrm_rsc_op", "r0_last_failure_0") != nil }
	c.killResource(int(c.runningOn("r0")[4] - '1'))
	c.waitFor("the failure", 11*time.Second, recorded)
	c.waitFor("its end", 35*time.Second, func() bool { return c.isIdle() && !recorded() })
	c.checkHistoriesMatchCIB()
}

func TestUnfencingIsRepeatedOnlyAfterParameterChange(t *testing.T) {
	parallel(t)
	c := newCluster(t, 7, 3, withStorageFencing(fencedConfig()))
	for i := range c.nodes {
		c.boot(i)
	}
	want := func(times int) {
		t.Helper()
		c.runFor(20 * time.Second)
		if n := len(c.dc().core.FenceHistory("node1")); n != times || !c.allRunning() {
			c.fatalf("node1 was unfenced %d times, want %d", n, times)
		}
	}
	want(1)
	c.modify("constraints", `<rsc_location id="all" rsc-pattern="r." node="node1" score="5"/>`)
	want(1)
	c.modify("resources",
		`<primitive id="fence"><instance_attributes id="fi"><nvpair id="disks" name="devices" value="/dev/sdb"/></instance_attributes></primitive>`)
	want(2)
}

func TestUnchangedExecutorSnapshotCausesNoSchedulerRun(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 8, unfencedConfig())
	graphs := c.graphs
	for _, n := range c.nodes {
		n.handleEvent(step.LRMSnapshot{Snapshot: n.lrm.snapshot()})
	}
	if c.runFor(time.Second); c.graphs != graphs {
		c.fatalf("%d scheduler runs although nothing has changed", c.graphs-graphs)
	}
	c.checkCIBMatchesReality()
}
