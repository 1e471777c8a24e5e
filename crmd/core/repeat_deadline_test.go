// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// The timeout of an operation starts when its agent starts. That also holds for a stop that the
// controller runs again after a crash of the executor.
func TestRepeatedStopGetsItsWholeTimeout(t *testing.T) {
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
