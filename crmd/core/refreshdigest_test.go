// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// A parameter change must restart an instance even if its history was erased during a demotion. In that case, the
// demotion's result becomes the only history, and no probe runs to record the instance's parameters.
func TestParameterChangeIsAppliedAfterHistoryLoss(t *testing.T) {
	for name, erase := range map[string]func(c *cluster, n *simNode){
		"refresh": func(c *cluster, _ *simNode) { c.startRefresh(cloned) },
		"clean restart of the executor": func(_ *cluster, n *simNode) {
			n.lrm.restartCleanly()
			n.lrm.restart() // delivers the snapshot
		},
	} {
		t.Run(name, func(t *testing.T) {
			c, former := withPromotedInstance(t)
			c.slow["db demote"] = 5 * time.Second
			c.banPromoted()
			c.awaitAgent(former, cloned, "demote", time.Minute)
			erase(c, former)
			c.runFor(time.Minute)
			if c.countLogged(former.name+" stopped db") > 0 {
				c.fatalf("db was restarted on %s before its parameters changed", former.name)
			}
			c.modify("resources", `<clone id="dbs"><primitive id="db"><instance_attributes id="db-params">
<nvpair id="db-state" name="state" value="new"/></instance_attributes></primitive></clone>`)
			c.runFor(time.Minute)
			if c.countLogged(former.name+" stopped db") == 0 {
				t.Errorf("db still runs with its old parameters on %s", former.name)
			}
		})
	}
}
