// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"container/heap"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/crmd/step"
)

// runWatchingDisks is like runFor, but it tolerates a second copy of r0 on node3 as long as node3 has no access to
// its disks.
func (c *cluster) runWatchingDisks(d time.Duration) {
	until := c.now + d
	for len(c.queue) > 0 && c.queue[0].at <= until {
		e := heap.Pop(&c.queue).(simEvent)
		c.now = e.at
		e.f()
		c.check.violation = ""
		if !c.nodes[2].up || !c.nodes[2].lrm.active["r0"] || !c.nodes[0].lrm.active["r0"] && !c.nodes[1].lrm.active["r0"] {
			continue
		}
		for _, line := range slices.Backward(c.log) {
			if strings.HasSuffix(line, "disks of node3 on") {
				c.fatalf("r0 runs on node3 and in the quorate partition, and both have the disks")
			}
			if strings.Contains(line, "disks of node3") {
				break
			}
		}
	}
	c.now = until
}

// This test checks that node3 does not unfence itself after it has been fenced from storage and has become the DC
// of its own partition.
func TestNoSelfUnfencingWithoutQuorum(t *testing.T) {
	parallel(t)
	cut := func(c *cluster) { c.split(map[int]int{2: 1}) }
	for _, tc := range variants(t, []struct {
		name, policy string
		steps        func(*cluster)
	}{
		{"stack restart", "stop", func(c *cluster) {
			c.killCRM(2, time.Hour)
			cut(c)
			c.runWatchingDisks(10 * time.Second)
			n := c.nodes[2]
			n.table = attrs.Table{} // A new cibd has no status and no transient attributes.
			if _, err := n.apply(cib.Request{Op: cib.OpReplace, Section: "status", Data: []byte("<status/>")}); err != nil {
				c.t.Fatal(err)
			}
			c.restartStack(2)
		}},
		{"control: partition only", "freeze", cut},
		{"device is changed", "freeze", func(c *cluster) {
			cut(c)
			c.runWatchingDisks(10 * time.Second)
			c.nodes[2].write(0, func(o *simNode) (cib.Version, error) {
				return o.apply(cib.Request{Op: cib.OpModify, Section: "resources", CanCreate: true, Data: []byte(
					`<primitive id="fence"><instance_attributes id="fi"><nvpair id="fi3" name="verbose" value="1"/></instance_attributes></primitive>`)})
			})
		}},
	}) {
		t.Run(tc.name, func(t *testing.T) {
			config := strings.Replace(withStorageFencing(fencedConfig()), "fence_sim", "fence_disk", 1) // unfences on the target, like fence_scsi
			c := newCluster(t, 983, 3, withOption(config, "no-quorum-policy", tc.policy)).bootAndSettle()
			c.modify("constraints", `<rsc_location id="at" rsc="r0" node="node3" score="INFINITY"/>`)
			c.runFor(5 * time.Second)
			tc.steps(c)
			c.runWatchingDisks(2 * time.Minute)
			c.wantFencings("node3", 1)
		})
	}
}

// startedWithoutQuorum returns a three-node cluster whose fence device provides unfencing. Only node1 is running.
func startedWithoutQuorum(t *testing.T) *cluster {
	t.Helper()
	c := newCluster(t, 984, 3, withStorageFencing(fencedConfig()))
	c.boot(0)
	c.runFor(2 * time.Minute)
	if len(c.fenceRuns) > 0 {
		c.fatalf("a device ran without quorum: %+v", c.fenceRuns[0].Run)
	}
	return c
}

func TestUnfencingProceedsOnceQuorumIsReached(t *testing.T) {
	parallel(t)
	c := startedWithoutQuorum(t)
	c.boot(1)
	c.boot(2)
	c.awaitRecovery(time.Minute)
}

func TestPostponedUnfencingDoesNotBlockAShutdown(t *testing.T) {
	parallel(t)
	c := startedWithoutQuorum(t)
	c.nodes[0].shutDown()
	c.waitFor("shutdown", time.Minute, c.nodes[0].hasLeft)
}

func TestAdministratorMayUnfenceWithoutQuorum(t *testing.T) {
	parallel(t)
	c := startedWithoutQuorum(t)
	c.nodes[0].handleEvent(step.Fence{Token: 7777, Node: "node1", Action: "on"})
	c.runFor(10 * time.Second)
	if err := c.nodes[0].replies[7777]; err != nil || len(c.fenceRuns) != 1 {
		c.fatalf("reply: %v; %d runs", err, len(c.fenceRuns))
	}
}
