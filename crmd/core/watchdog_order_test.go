// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/wire"
)

// This test checks that a node returns to service after its watchdog fencing has failed. A client asks to fence
// node3 when node3 has booted but has not armed its watchdog yet, so nothing resets the node.
func TestNodeIsUsableAfterFailedWatchdogFencing(t *testing.T) {
	parallel(t)
	c := armedCluster(t, watchdogConfig())
	c.pinToNode3()
	c.crash(2)
	c.runFor(time.Minute)
	n, asked := c.nodes[2], false
	c.dropMessage = func(_, to *simNode, m *wire.Message) bool {
		if to == n && m.Offer != nil && !asked {
			asked = true
			c.after(0, func() { c.fenceAsOperator(2) })
			return true
		}
		return false
	}
	c.boot(2)
	c.runFor(2 * time.Minute)
	if !n.up {
		c.boot(2)
	}
	c.waitFor("recovery", time.Minute, c.allRunning)
}

// This test checks the answer to a client that has requested a watchdog fencing. The target is reset, and rejoins
// before the fencing has ended. If the answer is an error, the error message must contain "may have been reset".
func TestWatchdogFencingErrorMentionsPossibleReset(t *testing.T) {
	parallel(t)
	c := armedCluster(t, watchdogConfig())
	d := c.dc()
	target := (d.i + 1) % 3
	c.fenceAsOperator(target)
	c.waitFor("reset", 10*time.Second, func() bool { return c.resets == 1 })
	c.runFor(3 * time.Second)
	c.boot(target)
	c.waitFor("answer", time.Minute, func() bool { return len(d.replies) > 0 })
	for _, err := range d.replies {
		if err != nil && !strings.Contains(err.Error(), "may have been reset") {
			t.Error(err)
		}
	}
}

// A node that never armed its watchdog must not touch the device at shutdown. Opening a watchdog device arms it, and
// some drivers cannot be disarmed again.
func TestShutdownDoesNotOpenUnarmedWatchdog(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 52, withOption(watchdogConfig(), "no-quorum-policy", "ignore"))
	c.runFor(5 * time.Second)
	c.requestShutdown(2)
	if c.runFor(20 * time.Second); c.nodes[2].crm || c.nodes[2].feeds > 0 {
		c.fatalf("controller runs: %t; requests to the watchdog: %d", c.nodes[2].crm, c.nodes[2].feeds)
	}
}
