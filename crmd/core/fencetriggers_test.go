// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

func TestSettingTerminateAttributeFencesNodeOnce(t *testing.T) {
	parallel(t)
	for i := range variantsBelow(t, 3) {
		c := formedCluster(t, 2630, withOption(fencedConfig(), "stonith-action", "off"))
		c.reboots = true
		c.setAttr(c.nodes[i].name, "terminate", "true")
		c.runFor(time.Minute)
		c.wantRuns(c.nodes[i], "fence off")
	}
}

func TestFailedMonitorCausesFencingIfConfigured(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 2631, strings.Replace(fencedConfig(), `id="r0m"`, `id="r0m" on-fail="fence"`, 1))
	n := c.nodes[c.runningOn("r0")[4]-'1']
	c.crashResource("r0")
	c.waitFor("recovery", time.Minute, func() bool { return c.isIdle() && c.allRunning() })
	c.wantRuns(n, "fence reboot")
}

func TestUnseenNodesAreFencedConcurrentlyIfAllowed(t *testing.T) {
	parallel(t)
	for _, row := range variants(t, []struct {
		option, limit string // the cluster option to turn off, and the concurrency limit
		first, all    int
	}{{"maintenance-mode", "-1", 2, 2}, {"maintenance-mode", "1", 1, 2}, {"concurrent-fencing", "-1", 1, 2}, {"startup-fencing", "-1", 0, 0}}) {
		config := strings.Replace(fencedConfig(), `<nvpair id="fi1"`, `<nvpair id="l" name="pcmk_action_limit" value="`+row.limit+`"/><nvpair id="fi1"`, 1)
		config = strings.Replace(config, "<nodes/>", `<nodes><node id="4" uname="node4"/><node id="5" uname="node5"/></nodes>`, 1)
		c := newCluster(t, 2632, 5, withOption(config, row.option, "false"))
		for i := range 3 {
			c.boot(i)
		}
		c.waitFor("decision", time.Minute, func() bool { return len(c.fenceRuns) > 0 || c.allRunning() })
		c.runFor(100 * time.Millisecond)
		first := len(c.fenceRuns)
		if c.runFor(time.Minute); first != row.first || len(c.fenceRuns) != row.all || !c.allRunning() {
			c.fatalf("%+v: %d at once, %d in all", row, first, len(c.fenceRuns))
		}
	}
}

func TestPartitionWithoutQuorumFencesOnlyItself(t *testing.T) {
	parallel(t)
	for policy, survives := range namedVariants(t, map[string]bool{"stop": true, "suicide": false}) {
		c := newCluster(t, 2633, 4, withOption(fencedConfig(), "no-quorum-policy", policy)).bootAndSettle()
		c.crash(2)
		c.crash(3)
		c.runFor(2 * time.Minute)
		c.wantRuns(c.nodes[2], "")
		if c.nodes[0].up != survives || c.nodes[1].up != survives {
			c.fatalf("no-quorum-policy=%s: fenced %v", policy, c.fenced)
		}
	}
}

func TestClusterStartupAndShutdownCauseNoSelfFencing(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2634, 3, withOption(fencedConfig(), "no-quorum-policy", "fence"))
	c.boot(0)
	c.runFor(time.Minute)
	c.boot(1)
	c.boot(2)
	c.runFor(time.Minute)
	for _, n := range c.nodes {
		n.shutDown()
	}
	if c.waitFor("shutdown", time.Minute, c.allLeft); len(c.fenceRuns) > 0 {
		c.fatalf("fenced %v", c.fenced)
	}
}
