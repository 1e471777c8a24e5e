// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// These tests cover demote and stop actions that return exit code 190, which normally is a monitor's code for a
// degraded service. Many agents can return this code from other actions, because they end an action by running
// their monitor and returning the monitor's exit code.

func TestDegradedExitCodeFromDemoteCountsAsSuccess(t *testing.T) {
	parallel(t)
	c, promoted := withPromotedInstance(t)
	c.failures["db demote "+promoted.name], c.slow["db demote"] = 190, time.Second
	c.banPromoted()
	promoted.lrm.simulateAgent(c.awaitAgent(promoted, cloned, "demote", time.Minute))
	c.runWithoutFencing(3 * time.Minute)
	if now := c.runningOn(promotedOf(cloned)); now == "" || now == promoted.name {
		c.fatalf("db is promoted on %q", now)
	}
}

// The checker fails the test if r0 starts on node2 while it still runs on node1.
func TestDegradedExitCodeFromStopCountsAsFailure(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2, 3, r0OnNode1()).bootAndSettle()
	c.failures["r0 stop node1"] = 190
	c.noteFencingCause("node1")
	c.modify("constraints", `<rsc_location id="ban" rsc="r0" node="node1" score="-INFINITY"/>`)
	c.runFor(time.Minute)
	if host := c.runningOn("r0"); host == "" || host == "node1" {
		c.fatalf("r0 runs on %q", host)
	}
}
