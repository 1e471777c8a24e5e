// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

const (
	farParams  = `<instance_attributes id="far-p">`
	farMonitor = `<op id="far-m" name="monitor" interval="20s" timeout="10s"/>`
)

func (c *cluster) loseRemoteUntilFenced() (far *simNode, holder int) {
	far = c.remote("far")
	holder = c.holderOf(far)
	c.crashRemote(far)
	c.waitFor("fencing", time.Minute, func() bool { return c.fenced["far"] == 1 })
	c.runFor(time.Second)
	c.bootRemote(far)
	return far, holder
}

// This test checks that adding reconnect_interval to a connection does not get the remote node fenced again for an
// old failure. Before the change, the remote node has failed, has been fenced and has been reconnected.
func TestNewReconnectIntervalCausesNoSecondFencing(t *testing.T) {
	parallel(t)
	moveAway := func(c *cluster, holder int) {
		c.modify("constraints", `<rsc_location id="ban" rsc="far" node="`+c.nodes[holder].name+`" score="-INFINITY"/>`)
	}
	for name, then := range namedVariants(t, map[string]func(c *cluster, holder int){
		"same holder":                 func(*cluster, int) {},
		"another holder":              moveAway,
		"former holder has shut down": (*cluster).requestShutdown,
	}) {
		for kind, monitor := range namedVariants(t, map[string]string{"monitor": farMonitor, "no monitor": ""}) {
			for _, interval := range variants(t, []string{"15s", "1h"}) {
				t.Run(name+", "+kind+", "+interval, func(t *testing.T) {
					c := withEditedRemotes(t, farMonitor, monitor)
					_, holder := c.loseRemoteUntilFenced()
					c.waitFor("a new connection", time.Minute, c.isPlacedOnRemotes)
					then(c, holder)
					c.runFor(time.Minute)
					c.modify("resources", `<primitive id="far">`+farParams+
						`<nvpair id="far-r" name="reconnect_interval" value="`+interval+`"/></instance_attributes></primitive>`)
					if c.runFor(time.Minute); c.fenced["far"] != 1 || !c.isPlacedOnRemotes() {
						c.fatalf("far was fenced %d times for one failure, and r0 runs on %q", c.fenced["far"], c.runningOn("r0"))
					}
				})
			}
		}
	}
}

// This test checks that the cluster reconnects to a fenced remote node even if the cluster's state changes before
// reconnect_interval has elapsed. In one subtest, the cluster node that hosted the connection shuts down. In the
// other subtest, the status section of the CIB is lost.
func TestFencedRemoteNodeReconnectsDespiteClusterChanges(t *testing.T) {
	parallel(t)
	for name, change := range namedVariants(t, map[string]func(c *cluster, holder int){
		"the former holder shuts down": (*cluster).requestShutdown,
		"the status section is lost":   func(c *cluster, _ int) { c.loseStatusSection() },
	}) {
		t.Run(name, func(t *testing.T) {
			c := withEditedRemotes(t, farParams, farParams+reconnects)
			far, holder := c.loseRemoteUntilFenced()
			change(c, holder)
			c.waitFor("a new connection", time.Minute, c.isPlacedOnRemotes)

			// Moving the connection must not cause a second fencing for the old failure.
			c.slow["far migrate_from"] = 3 * time.Second
			c.modify("constraints", `<rsc_location id="ban" rsc="far" node="`+far.far.holder+`" score="-INFINITY"/>`)
			c.runFor(time.Second)
			c.setMeta("r2", "comment", "unrelated")
			if c.runFor(time.Minute); c.fenced["far"] != 1 || !c.isPlacedOnRemotes() {
				c.fatalf("far was fenced %d times for one failure, and r0 runs on %q", c.fenced["far"], c.runningOn("r0"))
			}
		})
	}
}

func TestRemoteReconnectionWaitsForReconnectInterval(t *testing.T) {
	parallel(t)
	c := withEditedRemotes(t, farParams, farParams+reconnects)
	for range 2 {
		c.fenced["far"] = 0
		c.loseRemoteUntilFenced()
		if took := c.waitFor("a new connection", time.Minute, c.isPlacedOnRemotes); took < 10*time.Second {
			c.fatalf("far was connected again after %v", took)
		}
		c.runFor(5 * time.Second)
	}
}
