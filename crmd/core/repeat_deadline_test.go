// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// This test checks that a stop gets its full timeout again if the controller repeats the stop after an executor
// crash. An operation's timeout begins when its agent starts.
func TestRepeatedStopGetsFullTimeout(t *testing.T) {
	parallel(t)
	for name, crashAfter := range map[string]time.Duration{"early crash": time.Minute, "late crash": 5 * time.Minute} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 2, 3, slowR0("stop")).bootAndSettle()
			c.slow["r0 stop"] = 7 * time.Minute // The timeout is 10 minutes.
			c.setAttr("node3", "standby", "on")
			c.awaitAgent(c.nodes[2], "r0", "stop", time.Minute)
			c.runFor(crashAfter)
			c.failures["r0 stop node3"] = 0 // The killed stop has had no effect.
			c.nodes[2].lrm.restart()
			clear(c.failures)
			c.runWithoutFencing(10 * time.Minute)
		})
	}
}

// This test checks that a repeated stop gets its full timeout on a node that is stopping its resources without a
// DC. The executor crashes during the stop of r0. The node must wait for the repeated stop of r0 before it stops
// r2, on which r0 depends.
func TestRepeatedStopGetsFullTimeoutWithoutDC(t *testing.T) {
	parallel(t)
	config := strings.Replace(slowR0("stop"), `<constraints>`, `<constraints><rsc_order id="o9" first="r2" then="r0"/>`, 1)
	c := newCluster(t, 2, 3, preferNode(config, "node3", "r2")).bootAndSettle()
	n := c.nodes[2]
	c.slow["r0 stop"], c.slow["r2 stop"] = 7*time.Minute, time.Second
	n.shutDownCutOff()
	c.awaitAgent(n, "r0", "stop", time.Minute)
	c.runFor(5 * time.Minute)
	c.failures["r0 stop node3"] = 0 // The killed stop has had no effect.
	n.lrm.restart()
	clear(c.failures)
	c.awaitAgent(n, "r2", "stop", 8*time.Minute)
	if n.lrm.active["r0"] {
		c.fatalf("r2 is stopped before r0")
	}
}
