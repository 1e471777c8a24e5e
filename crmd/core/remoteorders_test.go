// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// bootWithEditedRemotes is like withEditedRemotes, but does not wait for the resources.
func bootWithEditedRemotes(t *testing.T, edits ...string) *cluster {
	t.Helper()
	c := newCluster(t, 1, 3, fencedConfig()).withRemotes("")
	c.config = strings.NewReplacer(edits...).Replace(c.config)
	for i := range c.nodes {
		c.boot(i)
	}
	return c
}

// This test checks that all resources start if a remote connection is ordered after the resource r2. Here r2
// represents something that the connection needs, such as a network route or the remote node's virtual machine. A
// constraint bans r2 from the remote node. The connection must start even if r2 has not been probed on the remote
// node yet.
func TestRemoteConnectionStartsAfterPrerequisite(t *testing.T) {
	parallel(t)
	withControl(t, "r2 may be probed on the remote node", func(t *testing.T, probed bool) {
		discovery := map[bool]string{false: "never", true: "always"}[probed]
		c := bootWithEditedRemotes(t, "</constraints>", `<rsc_order id="ord" first="r2" then="far"/>
<rsc_location id="ban" rsc="r2" node="far" score="-INFINITY" resource-discovery="`+discovery+`"/>
<rsc_location id="home" rsc="r2" node="node3" score="100"/></constraints>`)
		c.waitFor("start of all resources", 20*time.Minute, c.allRunning)
	})
}

// This test checks the recovery of the resource r2 when a guest node's container is ordered after r2. Here r2
// represents the container's storage. The node that runs r2 crashes. The cluster must recover r2, and must restart
// the container at most once. The result must be the same whether or not a constraint bans r2 from the guest.
func TestGuestContainerDoesNotStartWithoutPrerequisite(t *testing.T) {
	parallel(t)
	withControl(t, "r2 is allowed in the guest", func(t *testing.T, allowed bool) {
		constraints := `<rsc_location id="l1" rsc="r1" node="node1" score="1000"/><rsc_order id="ord" first="r2" then="vm"/>
<rsc_location id="home" rsc="r2" node="node3" score="100"/><rsc_location id="host" rsc="vm" node="node2" score="100"/>`
		if !allowed {
			constraints += `<rsc_location id="ban" rsc="r2" node="inner" score="-INFINITY"/>`
		}
		c := bootWithEditedRemotes(t, `<rsc_location id="l1" rsc="r1" node="inner" score="1000"/>`, constraints)
		c.waitFor("start", time.Minute, func() bool { return c.isIdle() && c.allConnected() && c.allRunning() })
		c.slow["vm stop"] = 4 * time.Second
		before := c.countLogged(" starts vm")
		c.crash(2)
		c.runFor(2 * time.Minute)
		if starts := c.countLogged(" starts vm") - before; starts > 1 || c.runningOn("r2") == "" {
			c.fatalf("vm was started %d times, and r2 runs on %q", starts, c.runningOn("r2"))
		}
	})
}

func TestOrderConstraintOnRemoteConnectionDoesNotBlockStartup(t *testing.T) {
	parallel(t)
	const prefersFar = `<rsc_location id="pref" rsc="r2" node="far" score="100"/>`
	for name, constraints := range namedVariants(t, map[string]string{
		"direct":   `<rsc_order id="ord" first="r2" then="far"/>` + prefersFar,
		"indirect": `<rsc_order id="ord" first="r2" then="vm"/><rsc_order id="ord2" first="vm" then="far"/>` + prefersFar,
		"optional": `<rsc_order id="ord" first="r2" then="far" kind="Optional"/>` + prefersFar,
		"one of a set": `<rsc_order id="ord"><resource_set id="set1" sequential="false" require-all="false"><resource_ref id="r2"/>
<resource_ref id="vm"/></resource_set><resource_set id="set2"><resource_ref id="far"/></resource_set></rsc_order>` + prefersFar,
	}) {
		t.Run(name, func(t *testing.T) {
			c := bootWithEditedRemotes(t, "</constraints>", constraints+"</constraints>")
			c.waitFor("start of all resources", time.Minute, func() bool { return c.isPlacedOnRemotes() && c.allRunning() })
			if len(c.fenced) > 0 {
				c.fatalf("fenced: %v", c.fenced)
			}
		})
	}
}

func TestOrderingAResourceBeforeItsGuestNodeCausesAWarning(t *testing.T) {
	parallel(t)
	c := withEditedRemotes(t)
	c.modify("constraints", `<rsc_order id="ord" first="r1" then="vm"/>`)
	if c.runFor(time.Minute); !c.isPlacedOnRemotes() || c.countLogged("r1 runs on inner, but an order constraint makes it start before") == 0 {
		c.fatalf("r1 runs on %q, or there was no warning", c.runningOn("r1"))
	}
	c.crashRemote(c.remote("inner"))
	c.waitFor("recovery", 2*time.Minute, func() bool { return c.isIdle() && c.allConnected() && c.allRunning() })
}
