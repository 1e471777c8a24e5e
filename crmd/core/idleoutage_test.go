// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// forEachIdleOutage runs a test on a cluster in which node3 runs no resources. A probe needs both the CIB daemon and
// the executor, so the test is run once for each of these daemons. It is also repeated for each setting that makes r0
// unmanaged. The test receives two functions. The function "fail" makes the chosen daemon unusable on node3, and the
// function "setManaged" makes r0 managed or unmanaged.
func forEachIdleOutage(t *testing.T, test func(c *cluster, fail func(), setManaged func(bool))) {
	settings := map[string]func(c *cluster, managed bool){
		"is-managed":       func(c *cluster, managed bool) { c.setMeta("r0", "is-managed", fmt.Sprint(managed)) },
		"maintenance-mode": func(c *cluster, managed bool) { c.nodes[0].changeOption("maintenance-mode", fmt.Sprint(!managed)) },
		"node maintenance": func(c *cluster, managed bool) { c.setAttr("node1", "maintenance", fmt.Sprint(!managed)) },
	}
	for daemon, lost := range namedVariants(t, map[string]step.Event{"cibd": step.CIBLost{}, "lrmd": step.LRMLost{}}) {
		for name, set := range namedVariants(t, settings) {
			t.Run(daemon+"/"+name, func(t *testing.T) {
				c := clusterWithResourcesOnNode1(t, fencedConfig())
				c.modify("constraints", `<rsc_location id="no-device" rsc-pattern=".*" node="node3" score="-1"/>`)
				c.runFor(10 * time.Second)
				test(c, func() { c.nodes[2].handleEvent(lost) }, func(managed bool) { set(c, managed) })
			})
		}
	}
}

// This test checks that a refresh returns an error if node3 cannot run probes. Administrators rely on a refresh to
// find services that were started by hand. Here an administrator moves the unmanaged r0 to node3 by hand, and a
// daemon on node3 then becomes unusable. Node3 appears to be idle, but must not withdraw from the cluster. If
// node3 withdrew, the refresh would succeed without finding r0.
func TestRefreshFailsIfIdleNodeCannotProbe(t *testing.T) {
	parallel(t)
	forEachIdleOutage(t, func(c *cluster, fail func(), setManaged func(bool)) {
		setManaged(false)
		c.runFor(5 * time.Second)
		c.moveByHand("r0", c.nodes[0], c.nodes[2])
		fail()
		if c.runFor(time.Minute); len(c.fenced) > 0 {
			c.fatalf("fenced: %v", c.fenced)
		}
		refresh := cleanupOf("r0")
		c.nodes[0].handleEvent(refresh)
		c.runFor(10 * time.Second)
		if err := c.nodes[0].replies[refresh.Token]; err == nil || !strings.Contains(err.Error(), "node3") {
			c.fatalf("the refresh returned %v, want an error that names node3", err)
		}
	})
}

func TestNodeWithAFailedDaemonDoesNotLeaveWhileAResourceIsUnmanaged(t *testing.T) {
	parallel(t)
	forEachIdleOutage(t, func(c *cluster, fail func(), setManaged func(bool)) {
		fail()
		c.runFor(time.Second)
		setManaged(false)
		if c.runFor(time.Minute); !c.nodes[2].crm {
			c.fatalf("node3 has left while r0 is unmanaged")
		}
		setManaged(true)
		c.waitFor("the departure of node3", 10*time.Second, func() bool { return !c.nodes[2].crm })
		if len(c.fenced) > 0 {
			c.fatalf("fenced: %v", c.fenced)
		}
	})
}
