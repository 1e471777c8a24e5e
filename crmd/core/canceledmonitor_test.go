// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/lrmd"
)

// editMonitor changes attributes of one of r0's operations.
func (c *twoMonitors) editMonitor(id, attributes string) {
	c.modify("resources", `<primitive id="r0"><operations><op id="`+id+`" `+attributes+`/></operations></primitive>`)
}

// This test checks that disabling one monitor of a resource does not clear the failure of another monitor. While
// r0 is unmanaged, monitor A starts to fail and keeps failing. Monitor B fails once and then succeeds again. An
// administrator disables monitor B for 30 seconds, and later makes r0 managed again. The cluster must then recover
// r0, because monitor A is still failing.
func TestDisablingOneMonitorDoesNotClearOtherFailures(t *testing.T) {
	parallel(t)
	for _, name := range variants(t, []string{"control without the pause", "control without the failure of B", "scenario"}) {
		withTwoMonitors(t, name, "restart", "restart", func(t *testing.T, c *twoMonitors) {
			c.setMeta("r0", "is-managed", "false")
			c.report(monitorA, 1)
			if name != "control without the failure of B" {
				c.report(monitorB, 1)
				c.report(monitorB, 0)
			}
			if name != "control without the pause" {
				c.editMonitor("r0b", `enabled="false"`)
				c.runFor(30 * time.Second)
				c.editMonitor("r0b", `enabled="true"`)
			}
			c.runFor(30 * time.Second)
			c.setMeta("r0", "is-managed", "true")
			c.runWithoutFencing(time.Hour)
			if c.exitCodes[monitorA] != 0 {
				t.Errorf("monitor A has been failing for an hour, and r0 was not restarted; idle=%t; %s", c.isIdle(), c.describeR0())
			}
		})
	}
}

// This test checks that a "degraded" monitor result does not trigger a recovery for an old failure. While r0 is
// unmanaged, monitor A fails once and then succeeds again. When r0 becomes managed again, it therefore needs no
// recovery. Later, monitor A reports "degraded", and an administrator turns maintenance mode on and off. The cluster
// must not restart r0.
func TestDegradedMonitorResultDoesNotReviveAnOldFailure(t *testing.T) {
	parallel(t)
	for name, rc := range namedVariants(t, map[string]int{"control": 0, "degraded": 190}) {
		withTwoMonitors(t, name, "restart", "restart", func(t *testing.T, c *twoMonitors) {
			c.setMeta("r0", "is-managed", "false")
			c.report(monitorA, 1)
			c.report(monitorA, 0)
			c.setMeta("r0", "is-managed", "true")
			c.runFor(10 * time.Minute)
			c.report(monitorA, rc)
			c.runFor(time.Minute)
			if c.countLogged("node1 stopped r0") > 0 {
				t.Fatal("r0 was stopped before the maintenance")
			}
			c.nodes[0].changeOption("maintenance-mode", "true")
			c.runFor(time.Minute)
			c.nodes[0].changeOption("maintenance-mode", "false")
			c.runWithoutFencing(time.Minute)
			if c.countLogged("node1 stopped r0") > 0 {
				t.Error("r0 was working, and was restarted when the maintenance ended")
			}
		})
	}
}

// This test checks that a monitor failure with on-fail=fence still causes fencing after that monitor has been
// canceled and started again. While r0 is unmanaged, monitor A, which has on-fail=fence, fails once. An
// administrator then causes monitor A to be restarted, either by changing its timeout or by turning maintenance
// mode on and off. Next, monitor B, which has on-fail=ignore, fails. When r0 becomes managed again, node1 must be
// fenced for the failure of monitor A.
func TestMonitorFailureStillCausesFencingAfterMonitorIsRestarted(t *testing.T) {
	parallel(t)
	replacements := map[string]func(c *twoMonitors){
		"control without a replacement": func(*twoMonitors) {},
		"timeout":                       func(c *twoMonitors) { c.editMonitor("r0a", `timeout="40s"`) },
		"maintenance": func(c *twoMonitors) {
			c.nodes[0].changeOption("maintenance-mode", "true")
			c.runFor(10 * time.Second)
			c.nodes[0].changeOption("maintenance-mode", "false")
		},
	}
	for name, replace := range namedVariants(t, replacements) {
		for suffix, rc := range namedVariants(t, map[string]int{", control without B's failure": 0, ", B fails": 1}) {
			withTwoMonitors(t, name+suffix, "fence", "ignore", func(t *testing.T, c *twoMonitors) {
				c.setMeta("r0", "is-managed", "false")
				c.noteFencingCause("node1")
				c.report(monitorA, 7)
				c.report(monitorA, 0)
				replace(c)
				c.runFor(30 * time.Second)
				if len(c.fenced) > 0 {
					t.Fatal("node1 was fenced while r0 was unmanaged")
				}
				c.report(monitorB, rc)
				c.setMeta("r0", "is-managed", "true")
				c.runFor(5 * time.Minute)
				if c.fenced["node1"] == 0 {
					t.Errorf("node1 was not fenced; %s", c.describeR0())
				}
			})
		}
	}
}

// This test checks that the failure of a second monitor does not cancel the fencing of a remote node. The resource
// r0 runs on the remote node "far". Monitor A, which has on-fail=fence, fails once and then succeeds again. While
// the fence device waits for its delay to pass, monitor B fails too. The remote node must still be fenced.
func TestRemoteNodeIsStillFencedWhenSecondMonitorFails(t *testing.T) {
	parallel(t)
	const ops = `<op id="r0a" name="monitor" interval="4s" on-fail="fence"/><op id="r0b" name="monitor" interval="5s"/>`
	for name, rc := range namedVariants(t, map[string]int{"control": 0, "scenario": 1}) {
		t.Run(name, func(t *testing.T) {
			base := withEditedRemotes(t, `<op id="r0m" name="monitor" interval="10s"/>`, ops)
			c := &twoMonitors{base, map[time.Duration]int{}, map[time.Duration]int{}}
			c.onAgent = func(n *simNode, op lrmd.Op) {
				if op.Resource == "r0" && strings.HasPrefix(n.name, "far") {
					c.runs[op.Interval]++
					delete(c.failures, "r0 monitor far")
					if rc := c.exitCodes[op.Interval]; rc != 0 {
						c.failures["r0 monitor far"] = rc
					}
				}
			}
			c.modify("resources", `<primitive id="fence"><instance_attributes id="fi">
<nvpair id="delay" name="pcmk_delay_base" value="15s"/></instance_attributes></primitive>`)
			c.runFor(5 * time.Second)
			c.noteFencingCause("far")
			c.report(monitorA, 1)
			c.report(monitorA, 0)
			c.report(monitorB, rc)
			clear(c.exitCodes)
			c.runFor(5 * time.Minute)
			if c.fenced["far"] == 0 {
				t.Errorf("the remote node was not fenced; %s", c.describeR0())
			}
		})
	}
}
