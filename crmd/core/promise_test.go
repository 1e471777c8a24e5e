// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// restartDuringAbsenceOfPeer returns a two-node cluster in which node2 has missed a change.
// The function crashes node2, applies the change on node1, and then cleanly restarts the stack
// of node1. Node2 could still boot with its outdated CIB and get the quorum device's vote.
func restartDuringAbsenceOfPeer(t *testing.T, config string, change func(n *simNode)) *devicePair {
	c := newDevicePair(t, config)
	c.crash(1)
	c.runFor(2 * time.Minute)
	change(c.nodes[0])
	c.runFor(time.Minute)
	c.restartBy("stack", 0)
	return c
}

func TestNewWatchdogSettingsWaitForTheAbsentPeer(t *testing.T) {
	parallel(t)
	for title, tc := range namedVariants(t, map[string]struct {
		option, value string
		later         time.Duration
	}{
		"longer timeout":    {"stonith-watchdog-timeout", "120s", time.Minute},
		"no watchdog":       {"stonith-watchdog-timeout", "0", 0},
		"quorum is ignored": {"no-quorum-policy", "ignore", 0},
	}) {
		t.Run(title, func(t *testing.T) {
			c := restartDuringAbsenceOfPeer(t, watchdogConfig(), func(n *simNode) { n.changeOption(tc.option, tc.value) })
			c.wantWatchdog("1", 5*time.Second, "")
			c.waitFor("the start", time.Minute, c.allRunning)
			c.boot(1)
			c.runFor(time.Minute)
			c.wantWatchdog("1", tc.later, "")
			c.restartBy("stack", 0)
			c.wantWatchdog("1", tc.later, "")
		})
	}
}

func TestNodeThatCannotSelfFenceStartsNothingWithoutItsPeer(t *testing.T) {
	parallel(t)
	for title, tc := range namedVariants(t, map[string]struct {
		config string
		fail   func(n *simNode)
	}{
		"watchdog": {watchdogConfig(), func(n *simNode) { // The device is missing when the stack starts.
			n.shutDown()
			n.c.waitFor("the exit", time.Minute, n.hasLeft)
			n.noWatchdog = true
			n.c.restartStack(n.i)
		}},
		"SBD": {sbdPairConfig(), func(n *simNode) { n.sbd.watcher = "" }},
	}) {
		t.Run(title, func(t *testing.T) {
			c := restartDuringAbsenceOfPeer(t, tc.config, tc.fail)
			if node := c.runningOn("r0"); node != "" {
				c.fatalf("r0 runs on %s, which cannot fence itself although its peer relies on that", node)
			}
			c.boot(1)
			c.waitFor("the start", 2*time.Minute, func() bool { return c.runningOn("r0") == "node1" })
		})
	}
}
