// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// withSlowStops adds the given number of resources to the configuration, and places them on node3. Each resource
// needs the given time to stop, and has a stop timeout of 180 s.
func (c *cluster) withSlowStops(count int, takes time.Duration) *cluster {
	for i := range count {
		id := fmt.Sprint("vm", i)
		c.slow[id+" stop"] = takes
		vm := `<primitive id="` + id + `" class="ocf" provider="pacemaker" type="Dummy"><operations>
			<op id="` + id + `-stop" name="stop" interval="0" timeout="180s"/></operations></primitive>`
		c.config = preferNode(strings.Replace(c.config, "<resources>", "<resources>"+vm, 1), "node3", id)
	}
	return c
}

func (c *cluster) runWithoutFencing(d time.Duration) {
	c.runFor(d)
	if len(c.fenced) > 0 {
		c.fatalf("healthy nodes were fenced: %v", c.fenced)
	}
}

func TestNewDCWaitsForSlowStart(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 5, withFastMonitors(fencedConfig()))
	c.slow["r1 start"] = 5 * time.Minute
	c.crashResource("r1")
	c.waitFor("the start", time.Minute, c.runsOnce("r1"))
	c.runFor(time.Second)
	c.killCRM(c.dc().i, 100*time.Millisecond)
	c.runWithoutFencing(6 * time.Minute)
}

func TestOperationTimeoutExcludesQueueTime(t *testing.T) {
	parallel(t)
	c := newCluster(t, 6, 3, fencedConfig()).withSlowStops(7, 150*time.Second).bootAndSettle()
	c.setAttr("node3", "standby", "on")
	c.runWithoutFencing(10 * time.Minute)
	if c.nodes[2].lrm.active["vm6"] {
		c.fatalf("vm6 was never stopped")
	}
}

func TestCanceledStopDoesNotSatisfyOrderConstraint(t *testing.T) {
	parallel(t)
	c := newCluster(t, 1000, 3, "")
	c.withServices()
	c.config = preferNode(c.config, "node3", "dbs")
	c.withSlowStops(4, 20*time.Second).bootAndSettle().runFor(30 * time.Second)
	c.checksInvariants = true // checks the order constraints
	c.setAttr("node3", "standby", "on")
	c.runFor(5 * time.Second)
	c.startRefresh("r1")
	c.runWithoutFencing(time.Minute)
}

func TestFencedNodeHonorsStopOrderAfterRefresh(t *testing.T) {
	parallel(t)
	c := newCluster(t, 3, 3, "")
	c.withServices()
	c.config = withStorageFencing(c.config)
	c.bootAndSettle().runFor(30 * time.Second)
	c.startRefresh("")
	c.runFor(time.Minute)
	n := c.nodes[c.runningOn("r0")[4]-'1']
	c.fenceAsOperator(n.i)
	for _, next := range [][2]string{{"r1", "stop"}, {"r0", "stop"}, {"db", "demote"}, {"db", "notify"}, {"db", "stop"}} {
		c.slow[next[0]+" "+next[1]] = time.Second
	}
	for _, next := range [][2]string{{"r1", "stop"}, {"r0", "stop"}, {"db", "demote"}, {"db", "notify"}, {"db", "stop"}} {
		c.awaitAgent(n, next[0], next[1], 10*time.Second)
	}
}

func TestActionForUnreachableGuestIsRetriedWithBackoff(t *testing.T) {
	parallel(t)
	c, _ := formedWithRemotes(t, 1, "")
	c.fenceOK = func(string) bool { return false }
	c.killCRM(c.remote("inner").far.host.i, time.Hour)
	c.runFor(6 * time.Second)
	if c.graphs > 50 {
		c.fatalf("%d transitions in 6 s", c.graphs)
	}
}
