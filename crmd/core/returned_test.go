// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
)

// A machine that starts its controller long after its messaging daemon can be back in the ring before the fence agent
// answers. If that counted as a failure, the machine would be rebooted forever. After a very short reboot, no quorum
// view lacks the node.
func TestFencingSucceedsIfTargetReturnsWithoutController(t *testing.T) {
	faults := map[string]func(c *cluster, i int){
		"power loss":      (*cluster).crash,
		"dead controller": func(c *cluster, i int) { c.killCRM(i, time.Hour) },
	}
	for name, fault := range faults {
		for _, size := range []int{2, 3} {
			for _, boot := range []time.Duration{100 * time.Millisecond, 5 * time.Second} {
				for _, answer := range []time.Duration{0, 6 * time.Second, 20 * time.Second} {
					t.Run(fmt.Sprintf("%s, %d nodes, boot in %v, answer in %v", name, size, boot, answer), func(t *testing.T) {
						c, target := formedWithPreferredPeer(t, size)
						c.fenceAnswerDelay = answer
						fault(c, target.i)
						c.waitFor("the device", time.Minute, func() bool { return c.fenced[target.name] > 0 })
						c.runFor(boot)
						c.bootWithoutController(target.i)
						c.waitFor("recovery", answer+10*time.Second, c.allRunning)
						c.runFor(2 * time.Minute)
						c.wantFencings(target.name, 1)
						if c.failedFencings(target.name) > 0 {
							c.fatalf("the history shows a failed fencing")
						}
						target.startCRM()
						c.waitFor("the return of r0", time.Minute, func() bool { return c.runningOn("r0") == target.name })
					})
				}
			}
		}
	}
}

// An absence that ended before the device acted does not support the device's report.
func TestFalseSuccessIsRejectedIfTargetReturnedBeforeDeviceActed(t *testing.T) {
	c, target := formedWithPreferredPeer(t, 3)
	c.devicesLie = true
	c.configure("resources", deviceParameter("pcmk_delay_base", "20s"))
	c.killCRM(target.i, time.Hour)
	c.runFor(6 * time.Second)
	c.split(map[int]int{target.i: 1})
	c.runFor(3 * time.Second)
	c.heal()
	c.waitFor("the rejection", 2*time.Minute, func() bool { return c.failedFencings(target.name) > 0 })
	if on := c.runningOn("r0"); on != target.name {
		c.fatalf("r0 runs on %q", on)
	}
}

// The ring can report a node's return a moment before the group reports its controller, which has survived.
func TestFalseSuccessIsRejectedIfControllerFollowsTheRing(t *testing.T) {
	c, target := formedWithPreferredPeer(t, 3)
	c.devicesLie, c.fenceAnswerDelay = true, 10*time.Second
	c.killCRM(target.i, time.Hour)
	c.waitFor("the device", time.Minute, func() bool { return c.falseSuccessAt > 0 })
	c.split(map[int]int{target.i: 1})
	c.runFor(9 * time.Second)
	c.heal()
	c.runFor(2 * time.Second)
	if on := c.runningOn("r0"); on != target.name {
		c.fatalf("r0 runs on %q", on)
	}
	target.startCRM()
	c.awaitRecovery(2 * time.Minute)
}

// formedWithPreferredPeer returns a running cluster with fencing, and a node other than the DC on which r0 runs.
func formedWithPreferredPeer(t *testing.T, size int) (*cluster, *simNode) {
	t.Helper()
	c := newCluster(t, 7, size, fencedConfig())
	c.twoNode = size == 2
	for i := range c.nodes {
		c.boot(i)
	}
	c.runFor(time.Minute)
	target := c.nodes[(c.dc().i+1)%size]
	c.prefer(target)
	return c, target
}

func (c *cluster) failedFencings(target string) (count int) {
	for _, e := range c.dc().core.view.Fences.Shown(target) {
		if e.State == fencing.StateFailed {
			count++
		}
	}
	return count
}
