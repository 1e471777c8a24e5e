// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
)

// A machine that starts its controller long after its messaging daemon can be back in the ring before the fence agent
// answers. If that counted as a failure, the machine would be rebooted forever. After a very short reboot, no quorum
// view lacks the node.
func TestFencingSucceedsIfTargetReturnsWithoutController(t *testing.T) {
	parallel(t)
	faults := map[string]func(c *cluster, i int){
		"power loss":      (*cluster).crash,
		"dead controller": func(c *cluster, i int) { c.killCRM(i, time.Hour) },
	}
	for name, fault := range namedVariants(t, faults) {
		for _, size := range variants(t, []int{2, 3}) {
			for _, boot := range variants(t, []time.Duration{100 * time.Millisecond, 5 * time.Second}) {
				for _, answer := range variants(t, []time.Duration{0, 6 * time.Second, 20 * time.Second}) {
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
	parallel(t)
	c, target := formedWithPreferredPeer(t, 3)
	c.devicesLie = true
	c.configure("resources", deviceParameter("pcmk_delay_base", "20s"))
	c.killCRM(target.i, time.Hour)
	c.runFor(6 * time.Second)
	c.split(map[int]int{target.i: 1})
	c.runFor(3 * time.Second)
	c.heal()
	c.wantRejection(target)
}

// An administrator who tests a device must learn that it does nothing, even if the target has nothing to lose.
func TestFalseSuccessIsRejectedIfUnusedNodeStaysInRing(t *testing.T) {
	parallel(t)
	c, target := formedWithPreferredPeer(t, 3)
	c.crash(target.i)
	c.runFor(time.Minute)
	c.bootWithoutController(target.i)
	c.runFor(time.Minute)
	c.devicesLie = true
	c.fenceAnswerDelay = 5 * time.Second
	c.dc().handleEvent(step.Fence{Token: 1 << 41, Node: target.name, Action: "reboot"})
	c.runFor(time.Second)
	c.dc().handleEvent(step.Fence{Token: 1 << 42, Node: target.name, Action: "reboot"}) // This request shares the operation.
	c.waitFor("the rejection", 2*time.Minute, func() bool { return c.failedFencings(target.name) > 0 })
}

// The survivor lacks quorum when it orders the fencing, so the target's return looks like a merge with a former quorum.
func TestUnusedTargetCountsAsFencedDespiteMissedQuorum(t *testing.T) {
	parallel(t)
	c := newCluster(t, 7, 2, withOption(fencedConfig(), "no-quorum-policy", "ignore")).bootAndSettle()
	target := c.nodes[1-c.dc().i]
	c.prefer(target)
	c.fenceAnswerDelay = 20 * time.Second
	c.crash(target.i)
	c.waitFor("the device", time.Minute, func() bool { return c.fenced[target.name] > 0 })
	c.runFor(5 * time.Second)
	c.bootWithoutController(target.i)
	c.awaitRecovery(time.Minute)
	c.wantFencings(target.name, 1)
}

// The ring can report a node's return a moment before the group reports its controller, which has survived.
func TestFalseSuccessIsRejectedIfControllerFollowsTheRing(t *testing.T) {
	parallel(t)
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

// wantRejection waits until a fencing of the target has failed, and checks that r0 was not started elsewhere.
func (c *cluster) wantRejection(target *simNode) {
	c.t.Helper()
	c.waitFor("the rejection", 2*time.Minute, func() bool { return c.dc() != nil && c.failedFencings(target.name) > 0 })
	if on := c.runningOn("r0"); on != target.name {
		c.fatalf("r0 runs on %q", on)
	}
}

// afterFalseAction returns a cluster whose device has just run in vain against the host of r0, which has no controller.
func afterFalseAction(t *testing.T, action string, answer time.Duration) (*cluster, *simNode) {
	t.Helper()
	c, target := formedWithPreferredPeer(t, 3)
	c.setClusterOption("stonith-action", action)
	c.devicesLie, c.fenceAnswerDelay = true, answer
	c.killCRM(target.i, time.Hour)
	c.waitFor("the device", time.Minute, func() bool { return c.falseSuccessAt > 0 })
	return c, target
}

// restartRingDaemon imitates a messaging daemon that restarts within the token timeout, so that no view lacks its node.
func (c *cluster) restartRingDaemon(n *simNode) {
	c.tracef("the messaging daemon of %s restarts", n.name)
	for _, o := range c.nodes {
		if o != n {
			delete(o.ringMates, n.i)
		}
	}
	n.ringMates = nil
	c.membership()
}

// A restart of the messaging daemon looks like a quick reboot, but the resources survive it.
func TestDaemonRestartDoesNotConfirmFalseSuccess(t *testing.T) {
	parallel(t)
	for _, answer := range variants(t, []time.Duration{0, time.Second, 10 * time.Second}) {
		t.Run(fmt.Sprint("answer in ", answer), func(t *testing.T) {
			c, target := afterFalseAction(t, "reboot", answer)
			c.runFor(time.Second)
			c.restartRingDaemon(target)
			c.wantRejection(target)
		})
	}
}

// A machine that was switched off cannot stay in the ring, so its presence refutes the report.
func TestReturnDoesNotConfirmPowerOff(t *testing.T) {
	parallel(t)
	c, target := afterFalseAction(t, "off", 20*time.Second)
	c.split(map[int]int{target.i: 1})
	c.runFor(3 * time.Second)
	c.heal()
	c.wantRejection(target)
}

// The target never leaves the majority. Only the DC is absent.
func TestAbsenceOfDCDoesNotConfirmFalseSuccess(t *testing.T) {
	parallel(t)
	for _, size := range variants(t, []int{2, 3}) {
		t.Run(fmt.Sprint(size, " nodes"), func(t *testing.T) {
			c, target := formedWithPreferredPeer(t, size)
			c.devicesLie, c.fenceAnswerDelay = true, 10*time.Second
			c.killCRM(target.i, time.Hour)
			c.waitFor("the device", time.Minute, func() bool { return c.falseSuccessAt > 0 })
			c.runFor(time.Second)
			dc := c.dc()
			dc.ringMates = nil // A restarted daemon reports a new JoinedRing for every member.
			c.killMessaging(dc.i, 300*time.Millisecond)
			c.wantRejection(target)
		})
	}
}

// The node is lost long before the device acts, and returns just in time to be missed by it.
func TestLossBeforeTheOrderDoesNotConfirmFalseSuccess(t *testing.T) {
	parallel(t)
	c, target := formedWithPreferredPeer(t, 3)
	c.configure("resources", deviceParameter("pcmk_delay_base", "20s"))
	c.devicesLie, c.fenceAnswerDelay, c.fenceRuns = true, 10*time.Second, nil
	c.killCRM(target.i, time.Hour)
	c.split(map[int]int{target.i: 1})
	c.waitFor("the agent", time.Minute, func() bool { return len(c.fenceRuns) > 0 })
	c.runFor(50 * time.Millisecond)
	c.heal() // The node is back before the device acts.
	c.wantRejection(target)
}

// A controller that missed the order must confirm the result too, because it can become the DC.
func TestNextDCKeepsConfirmationByReturn(t *testing.T) {
	parallel(t)
	for _, restarts := range variants(t, []bool{false, true}) {
		t.Run(fmt.Sprint("bystander restarts: ", restarts), func(t *testing.T) {
			c, target := formedWithPreferredPeer(t, 3)
			c.fenceAnswerDelay, c.fenceRuns = 20*time.Second, nil
			c.crash(target.i)
			c.waitFor("the device", time.Minute, func() bool { return c.fenced[target.name] > 0 })
			runner := c.nodes[c.fenceRuns[0].Run.To-1]
			bystander := c.nodes[3-runner.i-target.i]
			c.runFor(5 * time.Second)
			c.bootWithoutController(target.i)
			c.runFor(time.Second)
			if restarts {
				c.killCRM(bystander.i, 100*time.Millisecond)
			}
			c.waitFor("recovery", 2*time.Minute, c.allRunning)
			c.runFor(2 * time.Minute)
			fenced, failed, starts := c.fenced[target.name], c.failedFencings(target.name), c.check.starts
			c.killCRM(c.dc().i, 100*time.Millisecond)
			c.runFor(2 * time.Minute)
			if c.fenced[target.name] != fenced || c.failedFencings(target.name) != failed || c.check.starts != starts {
				c.fatalf("the change of DC raised the fencings from %d to %d, and the failed ones from %d to %d",
					fenced, c.fenced[target.name], failed, c.failedFencings(target.name))
			}
		})
	}
}

func TestClientIsToldOfRebootWithoutController(t *testing.T) {
	parallel(t)
	for _, boot := range variants(t, []time.Duration{100 * time.Millisecond, 5 * time.Second}) {
		for _, stopped := range variants(t, []bool{false, true}) {
			t.Run(fmt.Sprint("boot in ", boot, ", stopped: ", stopped), func(t *testing.T) {
				c, target := formedWithPreferredPeer(t, 3)
				if stopped {
					target.shutDown()
					c.waitFor("the exit", time.Minute, target.hasLeft)
					c.runFor(5 * time.Second)
				}
				c.fenceAnswerDelay = 20 * time.Second
				dc := c.dc()
				dc.handleEvent(step.Fence{Token: 1 << 41, Node: target.name, Action: "reboot"})
				c.waitFor("the device", time.Minute, func() bool { return c.fenced[target.name] > 0 })
				c.runFor(boot)
				c.bootWithoutController(target.i)
				c.runFor(3 * time.Minute)
				if err, ok := dc.replies[1<<41]; !ok || err != nil {
					t.Errorf("answered: %t, error: %v", ok, err)
				}
				c.wantFencings(target.name, 1)
			})
		}
	}
}

// The device works. The rebooted target joins the majority while the DC is cut off, and then loses its controller.
func TestTargetWorkedInOtherPartition(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(4)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			c := newCluster(t, seed, 3+2*int(seed%2), fencedConfig()).bootAndSettle()
			dc := c.dc()
			target := c.nodes[(dc.i+1+int(seed/2%2))%len(c.nodes)]
			c.prefer(target)
			c.fenceOK = func(name string) bool { return name != dc.name }
			c.fenceAnswerDelay = 40 * time.Second
			c.crash(target.i)
			c.waitFor("the device", time.Minute, func() bool { return c.fenced[target.name] > 0 })
			c.fenceAnswerDelay = 0
			c.split(map[int]int{dc.i: 1})
			c.runFor(3 * time.Second)
			c.boot(target.i)
			c.runFor(time.Duration(10+seed) * time.Second)
			c.killCRM(target.i, time.Hour)
			c.heal()
			c.runFor(2 * time.Minute) // The simulation fails the test if a resource runs twice.
		})
	}
}

// The target of a migration reboots, and migrate_to then delivers r0 to the new boot, which has no controller.
func TestUnusedTargetOfMigrationIsFencedAgain(t *testing.T) {
	parallel(t)
	for failures := range variantsBelow(t, 2) {
		t.Run(fmt.Sprint("migrate_to fails: ", failures > 0), func(t *testing.T) {
			const meta = `<meta_attributes id="r0a"><nvpair id="r0a1" name="allow-migrate" value="true"/></meta_attributes>`
			config := strings.Replace(fencedConfig(), `<operations><op id="r0m"`, meta+`<operations><op id="r0m"`, 1)
			c := newCluster(t, 1, 3, config).bootAndSettle()
			source, target := c.nodes[(c.dc().i+1)%3], c.nodes[(c.dc().i+2)%3]
			c.placeR0(source.name)
			c.runFor(5 * time.Second)
			c.slow["r0 migrate_to"], c.failures["r0 migrate_to "+source.name] = 10*time.Second, failures
			c.placeR0(target.name)
			c.awaitAgent(source, "r0", "migrate_to", time.Second)
			clear(c.slow)
			c.fenceAnswerDelay = 12 * time.Second
			reboot := func(fencings int) {
				c.waitFor("the device", 2*time.Minute, func() bool { return c.fenced[target.name] == fencings })
				c.runFor(3 * time.Second)
				c.bootWithoutController(target.i)
				c.runFor(time.Second)
			}
			c.crash(target.i)
			reboot(1)
			source.lrm.end("r0")
			target.lrm.active["r0"] = true
			c.check.start("r0", target.name)
			reboot(2)
			c.awaitRecovery(time.Minute)
			c.wantFencings(target.name, 2)
		})
	}
}
