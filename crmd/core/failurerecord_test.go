// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// This test checks that a cleared failure stays cleared when the controller or the executor restarts. A start
// fails, and an administrator corrects a parameter, which clears the failure. The executor still stores the result
// of the failed start, and reports that result again after the restart.
func TestClearedFailureStaysClearedAfterDaemonRestart(t *testing.T) {
	parallel(t)
	restarts := map[string]func(c *cluster){
		"controller": func(c *cluster) { c.killCRM(0, 100*time.Millisecond) },
		"executor":   func(c *cluster) { c.nodes[0].lrm.restart() },
	}
	for name, restart := range namedVariants(t, restarts) {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 2, 3, r0OnNode1())
			c.failures["r0 start node1"] = 6
			for i := range c.nodes {
				c.boot(i)
			}
			c.runFor(30 * time.Second)
			clear(c.failures)
			c.modify("constraints", `<rsc_location id="ban" rsc="r0" node="node1" score="-INFINITY"/>`)
			c.modify("resources", `<primitive id="r0"><instance_attributes id="p"><nvpair id="p1" name="state" value="new"/>
</instance_attributes></primitive>`)
			c.runFor(30 * time.Second)
			host := c.runningOn("r0")
			if host == "" {
				c.fatalf("r0 did not start after the correction")
			}
			restart(c)
			c.runWithoutFencing(time.Minute)
			if c.countLogged(host+" stopped r0") > 0 {
				t.Errorf("r0 was healthy and was stopped")
			}
			c.checkHistoriesMatchCIB()
		})
	}
}

// This test checks that an ignored failure does not hide another failure. Both monitors of r0 fail before the
// scheduler runs, and only one monitor has on-fail=ignore. The failure of the monitor without that setting must
// cause a recovery.
func TestIgnoredFailureDoesNotHideOtherFailure(t *testing.T) {
	parallel(t)
	const first = `<op id="r0m" name="monitor" interval="10s"/>`
	const ignored = `<op id="r0n" name="monitor" interval="11s" on-fail="ignore"/>`
	delays := map[string]func(c *cluster){
		"long transition": func(c *cluster) {
			c.slow["r1 stop"] = 15 * time.Second
			c.modify("constraints", `<rsc_order id="order" first="r0" then="r1"/><rsc_location id="ban" rsc="r1" node="node2" score="-INFINITY"/>`)
		},
		"controller restart": func(c *cluster) {
			c.runFor(9500 * time.Millisecond)
			c.killCRM(0, 2*time.Second)
		},
	}
	for name, delay := range namedVariants(t, delays) {
		for order, ops := range namedVariants(t, map[string]string{"ignored first": ignored + first, "ignored last": first + ignored}) {
			t.Run(name+"/"+order, func(t *testing.T) {
				c := newCluster(t, 2, 3, strings.Replace(r0OnNode1(), first, ops, 1)).bootAndSettle()
				delay(c)
				c.nodes[0].lrm.end("r0")
				c.runWithoutFencing(2 * time.Minute)
				if c.runningOn("r0") == "" {
					t.Fatal("r0 was never recovered")
				}
				c.checkHistoriesMatchCIB()
			})
		}
	}
}
