// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// This test checks that the result of a recurring monitor does not take the place of a probe.
// The executor restarts and loses its history while the controller is submitting a recurring
// monitor for r0. The monitor's result is then the only operation record of r0, but the
// cluster must still probe r0.
func TestRecurringMonitorDoesNotReplaceProbe(t *testing.T) {
	parallel(t)
	for name, watchDelay := range map[string]time.Duration{"result in the snapshot": time.Second, "result after it": 0} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 2, 3, preferNode(fencedConfig(), "node3", "r0")).bootAndSettle()
			n := c.nodes[2]
			n.lrm.intercept = func(e step.Execute) bool {
				if e.Op.Resource != "r0" || e.Op.Interval == 0 {
					return false
				}
				n.lrm.intercept = nil
				c.schedulerDelay = 500 * time.Millisecond
				c.after(50*time.Millisecond, func() {
					n.lrm.restartCleanly()
					n.crm = false // The controller receives no results until it watches the new executor.
					call := n.lrm.execute(e.Op)
					c.after(watchDelay, func() {
						n.crm = true
						n.handleEvent(step.Accepted{Token: e.Token, CallID: call})
						n.handleEvent(step.LRMSnapshot{Snapshot: n.lrm.snapshot()})
					})
				})
				return true
			}
			c.modify("resources", `<primitive id="r0"><operations><op id="r0m" name="monitor" interval="5s"/></operations></primitive>`)
			c.runWithoutFencing(time.Minute)
			if r := n.core.node.History().Resource("r0"); r == nil || !r.Active() || c.countLogged("stopped r0") > 0 {
				c.fatalf("r0 was not probed, or it was stopped")
			}
			c.checkMonitors()
		})
	}
}
