// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// This test checks that moving a remote connection does not cause a second fencing of the remote node. While the
// fencing of the remote node is pending, an administrator puts the cluster node that hosts the connection in
// standby.
func TestRemoteNodeIsFencedOnceIfConnectionMoves(t *testing.T) {
	parallel(t)
	for title, cause := range namedVariants(t, map[string]func(*cluster){
		"operator": func(c *cluster) { c.dc().handleEvent(step.Fence{Token: 1 << 41, Node: "far", Action: "reboot"}) },
		"failed stop": func(c *cluster) {
			c.failures["r0 stop far"] = 1
			c.modify("constraints", `<rsc_location id="ban" rsc="r0" node="far" score="-INFINITY"/>`)
		},
	}) {
		withControl(t, title, func(t *testing.T, standby bool) {
			c := withEditedRemotes(t)
			c.reboots = true
			c.configure("resources", deviceParameter("pcmk_delay_base", "30s"))
			holder := c.nodes[c.holderOf(c.remote("far"))]
			c.noteFencingCause("far")
			cause(c)
			if c.runFor(10 * time.Second); standby {
				c.setAttr(holder.name, "standby", "on")
			}
			if c.runFor(5 * time.Minute); c.fenced["far"] != 1 {
				c.fatalf("the remote node was fenced %d times, want once", c.fenced["far"])
			}
		})
	}
}
