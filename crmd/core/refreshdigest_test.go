// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// This test checks that a parameter change restarts a clone instance even if the instance's history was erased
// during a demotion. After the erasure, the result of the demotion is the only entry in the history. The instance
// is not probed again, so no probe records its parameters.
func TestParameterChangeIsAppliedAfterHistoryLoss(t *testing.T) {
	parallel(t)
	for name, erase := range namedVariants(t, map[string]func(c *cluster, n *simNode){
		"refresh": func(c *cluster, _ *simNode) { c.startRefresh(cloned) },
		"clean restart of the executor": func(_ *cluster, n *simNode) {
			n.lrm.restartCleanly()
			n.lrm.restart() // delivers the snapshot
		},
	}) {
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

// This test changes a resource parameter, which requires a restart, and refreshes the resource
// before that restart happens.
//
// A managed resource must still be restarted. The probe after the refresh always runs with the new parameters, so it
// cannot show which parameters the service really uses.
//
// An unmanaged resource must not be restarted. An administrator might have restarted its
// service by hand, so the cluster assumes that the service already uses the new parameters.
func TestRefreshKeepsAPendingRestartUnlessTheResourceIsUnmanaged(t *testing.T) {
	parallel(t)
	state := func(value string) string {
		return `<instance_attributes id="p"><nvpair id="p1" name="state" value="` + value + `"/></instance_attributes>`
	}
	for name, tc := range namedVariants(t, map[string]struct {
		managed, value string
		stops          int
	}{
		"managed":   {"true", "new", 1},
		"unchanged": {"true", "old", 0},
		"unmanaged": {"false", "new", 0},
	}) {
		t.Run(name, func(t *testing.T) {
			config := strings.Replace(fencedConfig(), `<operations><op id="r0m"`, state("old")+`<operations><op id="r0m"`, 1)
			c := newCluster(t, 2, 3, preferNode(config, "node3", "r0")).bootAndSettle()
			c.modify("constraints", `<rsc_order id="r0-r1" first="r0" then="r1"/>`)
			// The refresh causes a probe that finds r0 running. That result must not count as a failure.
			c.startRefresh("r0")
			c.setMeta("r0", "is-managed", tc.managed)
			c.runFor(5 * time.Second)
			c.slow["r1 stop"] = 10 * time.Second // This delays the restart of r0 until after the refresh.
			c.modify("resources", `<primitive id="r0">`+state(tc.value)+`</primitive>`)
			c.runFor(2 * time.Second)
			c.startRefresh("r0")
			c.runFor(time.Minute)
			c.setMeta("r0", "is-managed", "true")
			c.runFor(time.Minute)
			c.startRefresh("r0")
			c.runFor(time.Minute)
			if got := c.countLogged("node3 stopped r0"); got != tc.stops {
				c.fatalf("r0 was stopped %d times, want %d", got, tc.stops)
			}
		})
	}
}
