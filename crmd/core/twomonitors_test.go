// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
)

// These are the intervals of the two monitors of r0.
const (
	monitorA = 4 * time.Second
	monitorB = 5 * time.Second
)

// twoMonitors is a cluster in which r0 runs on node1 and has two monitors that can fail separately.
type twoMonitors struct {
	*cluster
	exitCodes map[time.Duration]int // the forced exit code of each monitor, by interval
	runs      map[time.Duration]int // the number of runs of each monitor, by interval
}

// withTwoMonitors runs a test with the given on-fail policies. It runs the test twice, with the two monitors swapped in
// the configuration. Their position decides which monitor gets the higher call ID.
func withTwoMonitors(t *testing.T, name, policyA, policyB string, test func(*testing.T, *twoMonitors)) {
	const op = `<op id="%s" name="monitor" interval="%s" on-fail="%s"/>`
	a, b := fmt.Sprintf(op, "r0a", monitorA, policyA), fmt.Sprintf(op, "r0b", monitorB, policyB)
	for order, ops := range namedVariants(t, map[string]string{"A first": a + b, "B first": b + a}) {
		t.Run(name+"/"+order, func(t *testing.T) {
			config := strings.Replace(r0OnNode1(), `<op id="r0m" name="monitor" interval="10s"/>`, ops, 1)
			c := &twoMonitors{newCluster(t, 2, 3, config).bootAndSettle(), map[time.Duration]int{}, map[time.Duration]int{}}
			c.onAgent = c.forceExitCode
			c.runFor(10 * time.Second)
			test(t, c)
		})
	}
}

// forceExitCode sets the exit code of a monitor of r0 that is about to run on node1. If the operation is a stop,
// forceExitCode clears all forced exit codes, as if the stop had repaired the service.
func (c *twoMonitors) forceExitCode(n *simNode, op lrmd.Op) {
	if op.Resource != "r0" || n.name != "node1" {
		return
	}
	if op.Action == "stop" {
		clear(c.exitCodes)
	}
	c.runs[op.Interval]++
	delete(c.failures, "r0 monitor node1")
	if rc := c.exitCodes[op.Interval]; rc != 0 {
		c.failures["r0 monitor node1"] = rc
	}
}

// report makes a monitor return the exit code rc from now on, and waits for the monitor's next result. If rc is
// zero, the monitor returns its real result again.
func (c *twoMonitors) report(monitor time.Duration, rc int) {
	c.exitCodes[monitor] = rc
	runs := c.runs[monitor]
	c.waitFor("the next monitor", 10*time.Second, func() bool { return c.runs[monitor] > runs })
	c.runFor(200 * time.Millisecond)
}

// This test checks that a brief failure of monitor A, which has on-fail=fence, gets node1 fenced. The fence device
// has a delay, during which monitor B also fails and both monitors then succeed again. The failure of B must not
// cancel the fencing.
func TestSecondMonitorFailureDoesNotCancelFencing(t *testing.T) {
	parallel(t)
	for name, bothFail := range namedVariants(t, map[string]bool{"control": false, "scenario": true}) {
		withTwoMonitors(t, name, "fence", "restart", func(t *testing.T, c *twoMonitors) {
			c.modify("resources", `<primitive id="fence"><instance_attributes id="fi">
<nvpair id="delay" name="pcmk_delay_base" value="15s"/></instance_attributes></primitive>`)
			c.runFor(5 * time.Second)
			c.noteFencingCause("node1")
			c.report(monitorA, 1)
			if bothFail {
				c.report(monitorB, 1)
			}
			clear(c.exitCodes)
			c.runFor(5 * time.Minute)
			if c.fenced["node1"] == 0 {
				t.Errorf("node1 was not fenced; r0 runs on %q and was stopped %d times", c.runningOn("r0"), c.countLogged("node1 stopped r0"))
			}
		})
	}
}

// This test checks that a success of monitor B does not cancel the recovery from a failure of monitor A. Monitor A
// keeps failing, and the recovery of r0 waits for the slow stop of a dependent resource. Meanwhile, B fails once
// and then succeeds. A canceled recovery would never resume, because A does not report its failure a second time.
func TestSuccessOfSecondMonitorDoesNotCancelRecovery(t *testing.T) {
	parallel(t)
	for name, bothFail := range namedVariants(t, map[string]bool{"control": false, "scenario": true}) {
		withTwoMonitors(t, name, "restart", "restart", func(t *testing.T, c *twoMonitors) {
			c.modify("constraints", `<rsc_order id="order" first="r0" then="r1"/>`)
			c.slow["r1 stop"] = 15 * time.Second
			c.report(monitorA, 1)
			if bothFail {
				c.report(monitorB, 1)
				c.report(monitorB, 0)
			}
			c.runWithoutFencing(time.Hour)
			if c.exitCodes[monitorA] != 0 {
				t.Errorf("monitor A has been failing for an hour, and r0 was not restarted; idle=%t, r1 runs on %q; %s",
					c.isIdle(), c.runningOn("r1"), c.describeR0())
			}
		})
	}
}

// This test checks that a past monitor failure does not make a running resource count as stopped. An administrator
// restarts the unmanaged resource r0 by hand, so monitor A reports "not running" once. Later, monitor B fails
// once. The cluster must still know that r0 runs, and must not stop r1, which depends on r0.
func TestResourceCountsAsRunningAfterPastMonitorFailures(t *testing.T) {
	parallel(t)
	for _, name := range variants(t, []string{"control without the restart", "control without the failure", "scenario"}) {
		withTwoMonitors(t, name, "restart", "restart", func(t *testing.T, c *twoMonitors) {
			c.modify("constraints", `<rsc_order id="after" first="r0" then="r1"/>`)
			c.setMeta("r0", "is-managed", "false")
			if name != "control without the restart" {
				c.report(monitorA, 7)
				c.report(monitorA, 0)
			}
			c.runFor(10 * time.Minute)
			if name != "control without the failure" {
				c.report(monitorB, 1)
				c.report(monitorB, 0)
			}
			c.runWithoutFencing(time.Hour)
			if c.runningOn("r1") == "" {
				t.Errorf("r1 stays stopped although r0 runs on %q; %s", c.runningOn("r0"), c.describeR0())
			}
		})
	}
}

// This test checks that a failure with on-fail=ignore does not cause a restart, even if the history holds an
// earlier failure. Monitor A fails once while r0 is unmanaged and then succeeds, so the scheduler plans no
// recovery. Later, when r0 is managed again, monitor B fails. Monitor B has on-fail=ignore, so r0 must not
// restart.
func TestIgnoredFailureCausesNoRestartDespiteEarlierFailure(t *testing.T) {
	parallel(t)
	for name, failsA := range namedVariants(t, map[string]bool{"control": false, "scenario": true}) {
		withTwoMonitors(t, name, "restart", "ignore", func(t *testing.T, c *twoMonitors) {
			c.setMeta("r0", "is-managed", "false")
			if failsA {
				c.report(monitorA, 1)
				c.report(monitorA, 0)
			}
			c.setMeta("r0", "is-managed", "true")
			c.runFor(10 * time.Minute)
			if c.countLogged("node1 stopped r0") > 0 {
				t.Fatal("r0 was stopped before monitor B failed")
			}
			c.report(monitorB, 1)
			c.runWithoutFencing(time.Minute)
			if c.countLogged("node1 stopped r0") > 0 {
				t.Error("r0 was restarted after an ignored failure")
			}
		})
	}
}

// This test checks that an earlier failure with on-fail=block does not prevent the recovery from a new failure.
// Monitor A, which has on-fail=block, fails once and then succeeds, so r0 is unblocked. Later, monitor B fails.
// Monitor B has on-fail=restart, so r0 must restart.
func TestPreviouslyBlockedResourceIsRestartedAfterNewFailure(t *testing.T) {
	parallel(t)
	for name, failsA := range namedVariants(t, map[string]bool{"control": false, "scenario": true}) {
		withTwoMonitors(t, name, "block", "restart", func(t *testing.T, c *twoMonitors) {
			if failsA {
				c.report(monitorA, 1)
				c.report(monitorA, 0)
			}
			c.runFor(10 * time.Minute)
			c.report(monitorB, 1)
			c.runWithoutFencing(time.Hour)
			if c.countLogged("node1 stopped r0") == 0 {
				t.Errorf("r0 was not restarted; %s", c.describeR0())
			}
		})
	}
}

// This test checks that a monitor's failure is handled according to the monitor's current on-fail policy. An
// administrator changes the policy of monitor A from ignore to fence. Monitor A then fails once and succeeds
// again, and monitor B fails during the fencing delay. Node1 must be fenced.
func TestMonitorFailureUsesCurrentOnFailPolicy(t *testing.T) {
	parallel(t)
	for name, policy := range namedVariants(t, map[string]string{"control": "restart", "scenario": "ignore"}) {
		withTwoMonitors(t, name, policy, "restart", func(t *testing.T, c *twoMonitors) {
			c.modify("resources", `<primitive id="fence"><instance_attributes id="fi">
<nvpair id="delay" name="pcmk_delay_base" value="15s"/></instance_attributes></primitive>
<primitive id="r0"><operations><op id="r0a" on-fail="fence"/></operations></primitive>`)
			c.runFor(time.Minute)
			c.noteFencingCause("node1")
			c.report(monitorA, 1)
			c.report(monitorA, 0)
			c.report(monitorB, 1)
			c.runFor(5 * time.Minute)
			if c.fenced["node1"] == 0 {
				t.Error("node1 was not fenced")
			}
		})
	}
}

// This test checks that an expired failure of monitor A, which has on-fail=fence, causes no fencing. Monitors A
// and B each fail once while r0 is unmanaged, and both failures expire. The administrator then makes r0 managed
// again, and B, which has on-fail=ignore, fails once more. Node1 must not be fenced.
func TestExpiredFailuresOfTwoMonitorsCauseNoFencing(t *testing.T) {
	parallel(t)
	for name, displaces := range namedVariants(t, map[string]bool{"control": false, "scenario": true}) {
		withTwoMonitors(t, name, "fence", "ignore", func(t *testing.T, c *twoMonitors) {
			c.modify("resources", `<primitive id="r0"><meta_attributes id="mm">
<nvpair id="mm2" name="failure-timeout" value="60s"/></meta_attributes></primitive>`)
			c.setMeta("r0", "is-managed", "false")
			c.report(monitorA, 7)
			c.report(monitorA, 0)
			if displaces {
				c.report(monitorB, 1)
				c.report(monitorB, 0)
			}
			c.runFor(20 * time.Minute)
			c.setMeta("r0", "is-managed", "true")
			c.runFor(time.Minute)
			c.report(monitorB, 1)
			c.runFor(time.Minute)
			if len(c.fenced) > 0 {
				t.Errorf("healthy nodes were fenced: %v", c.fenced)
			}
		})
	}
}

// describeR0 returns the state of r0 as the status tools see it.
func (c *twoMonitors) describeR0() string {
	s, err := status.Unpack(c.dc().core.view.Root, status.Settings{Now: c.time().Wall})
	if err != nil {
		c.fatalf("%v", err)
	}
	r := s.FindResource("r0", status.MatchExact)
	return fmt.Sprintf("the status shows role=%s failed=%t blocked=%t and %d failed actions",
		r.Role, r.Is(status.Failed), r.Is(status.Blocked), len(s.Failed))
}
