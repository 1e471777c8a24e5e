// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
)

// This test checks that the watchdog protects a resource that was left running during a restart of the cluster
// stack. Node3 restarts its stack in maintenance mode and leaves r0 running. Node3 is then isolated, either before
// or after it has probed r0. The simulation fails the test if r0 runs on two nodes.
func TestWatchdogFencingIsSafeAfterARestartInMaintenanceMode(t *testing.T) {
	parallel(t)
	for _, everyStack := range variants(t, []bool{false, true}) {
		for _, probed := range variants(t, []bool{true, false}) {
			t.Run(fmt.Sprint("all stacks ", everyStack, " probed ", probed), func(t *testing.T) {
				c := armedCluster(t, watchdogConfig())
				c.pinToNode3()
				c.nodes[0].changeOption("maintenance-mode", "true")
				c.runFor(5 * time.Second)
				which := []int{2}
				if everyStack {
					which = []int{0, 1, 2}
				}
				for _, i := range which {
					c.requestShutdown(i)
				}
				c.runFor(10 * time.Second)
				c.dropMessage = func(_, to *simNode, m *wire.Message) bool { return !probed && to.i == 2 && m.Invoke != nil }
				for _, i := range which {
					c.restartStack(i)
				}
				if everyStack {
					c.nodes[0].eraseStatus()
				}
				c.runFor(3 * time.Second)
				c.split(map[int]int{2: 1})
				c.runFor(time.Minute)
				c.nodes[0].changeOption("maintenance-mode", "false")
				c.runFor(3 * time.Minute)
				t.Logf("%d resets, r0 on %q", c.resets, c.runningOn("r0"))
			})
		}
	}
}

// This test checks that no resource runs on two nodes when an administrator issues random commands before and
// after node3 is isolated.
func TestWatchdogFencingIsSafeWhileAnAdministratorRunsCommands(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(12)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			c := newCluster(t, seed, 3, withOption(watchdogConfig(), "no-quorum-policy", []string{"stop", "freeze"}[seed%2]))
			c.bootAndSettle()
			c.runFor(5 * time.Second)
			c.pinToNode3()
			var steps []string
			defer func() { t.Log(steps) }()
			pick := func(s ...string) string { v := s[c.rng.IntN(len(s))]; steps = append(steps, v); return v }
			cutAt, faultAt := 2+c.rng.IntN(6), c.rng.IntN(8)
			for i := range 8 {
				if i == faultAt {
					switch pick("crm1", "crm3", "lrm3", "bus3", "none") {
					case "crm1":
						c.killCRM(0, 100*time.Millisecond)
					case "crm3":
						c.killCRM(2, 100*time.Millisecond)
					case "lrm3":
						c.killExecutor(2)
					case "bus3":
						c.killMessagingBriefly(2)
					}
				}
				if i == cutAt {
					steps = append(steps, "CUT")
					c.breakRingAroundNode3()
				}
				switch pick("timeout", "maintenance", "managed", "stop3", "start3", "refresh", "restart1") {
				case "timeout":
					c.nodes[1].changeOption("stonith-watchdog-timeout", pick("0", "10s", "60s"))
				case "maintenance":
					c.nodes[1].changeOption("maintenance-mode", pick("true", "false"))
				case "managed":
					if c.dc() != nil {
						c.setMeta("r0", "is-managed", pick("true", "false"))
					}
				case "stop3":
					c.requestShutdown(2)
				case "start3":
					c.restartStack(2)
				case "refresh":
					if c.dc() != nil {
						c.cleanUp(crmd.CleanupRequest{Resource: "r0"})
					}
				case "restart1":
					c.requestShutdown(0)
					c.runFor(3 * time.Second)
					c.restartStack(0)
				}
				d, _ := time.ParseDuration(pick("2ms", "20ms", "700ms", "3s", "15s"))
				c.runFor(d)
			}
			c.restartStack(0)
			c.nodes[1].changeOption("maintenance-mode", "false")
			c.nodes[1].changeOption("stonith-watchdog-timeout", "10s")
			if c.runFor(5 * time.Second); c.dc() != nil {
				c.setMeta("r0", "is-managed", "true")
			}
			c.runFor(100 * time.Second)
		})
	}
}

// breakRingAroundNode3 isolates node3. Node3 renews its watchdog lease by sending echo requests to itself through
// the ring. As in a real ring, node3 does not receive those requests until a new ring has formed.
func (c *cluster) breakRingAroundNode3() {
	until := c.now + time.Second
	c.dropMessage = func(from, _ *simNode, m *wire.Message) bool { return from.i == 2 && m.Ask != nil && c.now < until }
	c.split(map[int]int{2: 1})
}

// This test checks that r0 is recovered safely if its stop or monitor fails on an isolated node, whatever the exit
// code is.
func TestWatchdogFencingIsSafeIfAStopOrMonitorFails(t *testing.T) {
	parallel(t)
	for _, action := range variants(t, []string{"stop", "monitor"}) {
		for _, code := range variants(t, []int{1, 2, 3, 4, 5, 6}) {
			t.Run(fmt.Sprint(action, " ", code), func(t *testing.T) {
				policy := map[string]string{"stop": "stop", "monitor": "freeze"}[action]
				c := armedCluster(t, withOption(withOption(fmt.Sprintf(head, "true", ""), "stonith-watchdog-timeout", "60s"), "no-quorum-policy", policy))
				c.pinToNode3()
				c.failures["r0 "+action+" node3"] = code
				c.breakRingAroundNode3()
				c.waitFor("recovery", 3*time.Minute, func() bool { return c.allRunning() && c.runningOn("r0") != "node3" })
			})
		}
	}
}

// forEachFencingWithoutCIB runs a subtest for each kind of fencing: power switch, watchdog and SBD. It calls act
// on a cluster in which node3 runs only r0 and has just lost its CIB daemon. It then checks that r0 is recovered
// on another node.
func forEachFencingWithoutCIB(t *testing.T, act func(c *cluster)) {
	for name, form := range namedVariants(t, map[string]func(*testing.T) *cluster{
		"control with a power switch": func(t *testing.T) *cluster { return armedCluster(t, fencedConfig()) },
		"watchdog":                    func(t *testing.T) *cluster { return armedCluster(t, watchdogConfig()) },
		"sbd":                         func(t *testing.T) *cluster { return withSBD(t, fencedConfig(), "lrmd") },
	}) {
		t.Run(name, func(t *testing.T) {
			c := form(t)
			n := c.nodes[2]
			c.killCRM(2, 100*time.Millisecond) // Another node becomes the DC.
			c.runFor(10 * time.Second)
			c.pinToNode3()
			c.modify("constraints", `<rsc_location id="others" rsc-pattern="!r0" node="node3" score="-INFINITY"/>`)
			c.runFor(10 * time.Second)
			n.handleEvent(step.CIBLost{})
			n.last["cib"] = c.now + time.Hour
			c.dropWrite = func(by *simNode, _ cib.Request) bool { return by == n }
			c.runFor(time.Second)
			act(c)
			c.waitFor("recovery", 5*time.Minute, func() bool { return c.allRunning() && c.runningOn("r0") != "node3" })
		})
	}
}

// This test checks that the other nodes recover r0 if node3 stops r0 but cannot record the stop. Node3 has lost
// its CIB daemon, and therefore withdraws from the cluster after the stop.
func TestResourceFailsOverIfNodeCannotRecordItsStop(t *testing.T) {
	parallel(t)
	forEachFencingWithoutCIB(t, func(c *cluster) {
		c.modify("constraints", `<rsc_location id="at" rsc="r0" node="node3" score="-INFINITY"/>`)
	})
}

// This test checks that the other nodes recover r0 if an administrator stops the cluster stack on node3 while
// node3's CIB daemon is down. Node3 stops r0, but cannot record the stop.
func TestFailoverAfterShutdownWithoutCIBDaemon(t *testing.T) {
	parallel(t)
	forEachFencingWithoutCIB(t, func(c *cluster) { c.requestShutdown(2) })
}
