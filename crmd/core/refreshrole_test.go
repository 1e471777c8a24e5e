// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks that a promoted instance still counts as promoted if it is refreshed during a notify or reload
// operation. The refresh erases the instance's history, and the result of the operation arrives afterward. That result
// must not become the only record in the history. Such a record would keep the cluster from probing the instance again.
// The record does not show the role, so the instance would count as unpromoted.
func TestPromotedRoleSurvivesRefreshDuringAnOperation(t *testing.T) {
	parallel(t)
	setParameter := func(c *cluster, value string) {
		c.modify("resources", `<clone id="dbs"><primitive id="db"><instance_attributes id="db-params">
<nvpair id="db-fake" name="fake" value="`+value+`"/></instance_attributes></primitive></clone>`)
	}
	causes := map[string]func(c *cluster, other *simNode){
		"notify": func(c *cluster, other *simNode) {
			c.modify("constraints", `<rsc_location id="ban" rsc="dbs" node="`+other.name+`" score="-INFINITY"/>`)
		},
		"reload-agent": func(c *cluster, _ *simNode) { setParameter(c, "new") },
	}
	for action, cause := range namedVariants(t, causes) {
		for name, restarts := range namedVariants(t, map[string]bool{action: false, action + " and controller restart": true}) {
			t.Run(name, func(t *testing.T) {
				c := newCluster(t, 8, 3, withPromotable(fencedConfig(), `<nvpair id="dbs-notify" name="notify" value="true"/>`))
				c.bootAndSettle().runFor(30 * time.Second)
				promoted := c.nodeRunning(promotedOf(cloned))
				c.slow["db "+action], c.schedulerDelay = time.Second, 2*time.Second
				cause(c, c.nodes[(promoted.i+1)%3])
				c.awaitAgent(promoted, cloned, action, time.Minute)
				c.startRefresh(cloned)
				c.runFor(500 * time.Millisecond)
				if restarts {
					c.killCRM(promoted.i, 100*time.Millisecond)
				}
				// The simulation's checker fails the test if a second instance is promoted before the refreshed
				// instance has been demoted.
				c.modify("constraints", `<rsc_location id="move" rsc="dbs" role="Promoted" node="`+promoted.name+`" score="-INFINITY"/>`)
				c.runWithoutFencing(2 * time.Minute)
				if now := c.runningOn(promotedOf(cloned)); now == "" || now == promoted.name {
					c.fatalf("db is promoted on %q", now)
				}
				c.checkMonitors()
				c.checkHistoriesMatchCIB()
			})
		}
	}
}
