// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks that two executor crashes during different operations of a clone instance do not cause fencing.
// The first crash interrupts the start of the instance, so a stop is run to roll the start back. The second crash
// interrupts that stop. The stop itself has been interrupted only once, so it must be repeated.
func TestExecutorCrashesDuringBothStartAndStopCauseNoFencing(t *testing.T) {
	parallel(t)
	for _, tc := range variants(t, []struct {
		name, notify string
		crashesAgain bool
	}{
		{"control without notifications", "notify=false", true},
		{"control with one crash", "notify=true", false},
		{"notifications and two crashes", "notify=true", true},
	}) {
		t.Run(tc.name, func(t *testing.T) {
			l := layout{resources: cloneXML("ms", statefulXML("cldb"), "promotable=true", tc.notify)}
			c := newCluster(t, 1, 3, l.config())
			watchLayout(c, l)
			n := c.nodes[2]
			c.setAttr(n.name, "standby", "on")
			c.waitFor("the standby", time.Minute, func() bool { return !n.lrm.active["cldb"] && c.isIdle() })
			c.slow["cldb start"], c.slow["cldb stop"] = 5*time.Second, 5*time.Second
			c.setAttr(n.name, "standby", "off")
			c.awaitAgent(n, "cldb", "start", time.Minute)
			n.lrm.restart()
			c.awaitAgent(n, "cldb", "stop", time.Minute)
			if tc.crashesAgain {
				c.after(3*time.Second, n.lrm.restart)
			}
			c.waitFor("a fencing or the next start", 5*time.Minute, func() bool {
				return len(c.fenced) > 0 || n.isRunningAction("cldb", "start")
			})
			if len(c.fenced) > 0 {
				c.fatalf("healthy nodes were fenced: %v", c.fenced)
			}
		})
	}
}
