// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
)

// changeOption sets a cluster option in the partition of a node.
func (n *simNode) changeOption(name, value string) {
	xml := fmt.Sprintf(`<cluster_property_set id="o"><nvpair id=%q name=%q value=%q/></cluster_property_set>`, name, name, value)
	n.write(0, func(o *simNode) (cib.Version, error) {
		return o.apply(cib.Request{Op: cib.OpModify, Section: "crm_config", CanCreate: true, Data: []byte(xml)})
	})
}

// armedCluster returns three nodes whose watchdogs are armed.
func armedCluster(t *testing.T, config string) *cluster {
	t.Helper()
	c := formedCluster(t, 31, config)
	c.runFor(5 * time.Second)
	return c
}

// isolateSilently moves a node into its own partition. The node does not learn of the partition for the duration
// d.
func (c *cluster) isolateSilently(n *simNode, d time.Duration) {
	n.delayRingInput(d)
	c.split(map[int]int{n.i: 1})
}

func TestWatchdogResetsAnIsolatedNodeDuringARefresh(t *testing.T) {
	parallel(t)
	c := armedCluster(t, watchdogConfig())
	n := c.nodeRunning("r0")
	c.isolateSilently(n, time.Hour)
	n.handleEvent(step.Message{From: n.core.view.DC, Msg: &wire.Message{Forget: &wire.Forget{ID: "refresh", To: n.id, Resource: "r0"}}})
	c.waitFor("recovery", 30*time.Second, func() bool { return c.resets == 1 && c.allRunning() })
}

func TestDelayedStartDoesNotRunAfterWatchdogFencing(t *testing.T) {
	parallel(t)
	c := armedCluster(t, watchdogConfig())
	idle := c.nodes[(c.dc().i+1)%3]
	c.setAttr(idle.name, "standby", "on")
	c.runFor(5 * time.Second)
	cut := false
	c.dropMessage = func(_, to *simNode, m *wire.Message) bool {
		if !cut && to == idle && m.Invoke != nil && m.Invoke.Action.Operation == "start" && m.Invoke.Action.OnNode == idle.name {
			cut = true
			idle.delayRingInput(20 * time.Second)
			idle.last["quorum"] += time.Second
			c.after(0, func() { c.split(map[int]int{idle.i: 1}) })
		}
		return false
	}
	c.setAttr(idle.name, "standby", "off")
	c.runFor(time.Minute)
	if !cut || !c.allRunning() {
		c.fatalf("a start was delayed: %t; all resources run: %t", cut, c.allRunning())
	}
}

func TestWatchdogFencingWaitsUntilLongLeaseExpires(t *testing.T) {
	parallel(t)
	c := armedCluster(t, watchdogConfig())
	n := c.nodeRunning("r0")
	n.handleEvent(step.RingTimeouts{Token: 30 * time.Second, Consensus: 36 * time.Second})
	c.runFor(5 * time.Second)
	c.isolateSilently(n, time.Hour)
	c.waitFor("recovery", 3*time.Minute, func() bool { return c.resets == 1 && c.allRunning() })
}

func TestIsolatedNodeCannotDisarmWatchdogByChangingOptions(t *testing.T) {
	parallel(t)
	for _, option := range variants(t, [][2]string{{"stonith-watchdog-timeout", "0"}, {"no-quorum-policy", "ignore"}}) {
		c := armedCluster(t, withOption(watchdogConfig(), "no-quorum-policy", "freeze"))
		n := c.nodeRunning("r0")
		c.split(map[int]int{n.i: 1})
		c.runFor(2 * time.Second)
		n.changeOption(option[0], option[1])
		c.waitFor("recovery", 30*time.Second, func() bool { return c.resets == 1 && c.allRunning() })
	}
}

func TestSettingTimeoutToZeroDisarmsWatchdog(t *testing.T) {
	parallel(t)
	c := armedCluster(t, watchdogConfig())
	c.dc().changeOption("stonith-watchdog-timeout", "0")
	c.runFor(time.Minute)
	if armed := fencing.Armed(c.dc().core.view.NodeState("1")); armed != 0 || c.resets > 0 {
		c.fatalf("the watchdog has a timeout of %v; %d resets", armed, c.resets)
	}
}

// This test checks that watchdog fencing succeeds if stonith-watchdog-timeout is lowered just after the target has
// crashed.
func TestWatchdogFencingAfterTimeoutIsLowered(t *testing.T) {
	parallel(t)
	c := armedCluster(t, withOption(fmt.Sprintf(head, "true", ""), "stonith-watchdog-timeout", "120s"))
	n := c.nodes[(c.dc().i+1)%3]
	c.crash(n.i)
	c.dc().changeOption("stonith-watchdog-timeout", "10s")
	c.waitFor("recovery", 3*time.Minute, c.allRunning)
}

func TestWatchdogCountsAsDisarmedIfDeviceRejectsTimeout(t *testing.T) {
	parallel(t)
	c := armedCluster(t, watchdogConfig())
	n := c.nodes[0]
	n.noWatchdog = true
	n.handleEvent(step.Fed{Timeout: time.Hour, Err: errors.New("it does not take that timeout")})
	c.runFor(time.Second)
	if armed := fencing.Armed(c.dc().core.view.NodeState("1")); armed != 0 {
		c.fatalf("the CIB shows a timeout of %v", armed)
	}
}

func TestSilentlyIsolatedNodeMayNotRunWithoutItsSBDDisks(t *testing.T) {
	parallel(t)
	c := withSBD(t, fencedConfig(), "lrmd")
	c.setRingTimeouts(30 * time.Second)
	c.deadDevice = "fence"
	c.runFor(5 * time.Second)
	c.wantSafeFromFencing(true, true, true)
	c.isolateSilently(c.nodes[2], time.Hour)
	c.runFor(4 * time.Second)
	c.wantSafeFromFencing(true, true, false)
}
