// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// This test checks that a new ring does not count as evidence that a fencing target has left. The fence device
// reports success without acting, so the target stays in the ring. While the client waits for the result, a
// different node boots, which forms a new ring. The client must not be told that the fencing has succeeded. In the
// control case, no node boots.
func TestFencingIsNotConfirmedJustBecauseAnotherNodeBoots(t *testing.T) {
	parallel(t)
	for title, prepare := range namedVariants(t, map[string]func(*cluster, *simNode){
		"member":              func(*cluster, *simNode) {},
		"controller has died": func(c *cluster, n *simNode) { c.killCRM(n.i, time.Hour) },
		"only in the ring": func(c *cluster, n *simNode) {
			c.stopAndPowerOff(n.i)
			c.bootWithoutController(n.i)
			c.runFor(10 * time.Second)
		},
	}) {
		for variant, boots := range namedVariants(t, map[string]bool{"control": false, "fault": true}) {
			t.Run(title+"/"+variant, func(t *testing.T) {
				c := formedCluster(t, 640, fencedConfig())
				c.devicesLie = true
				client, other, target := c.dc(), c.nodes[(c.dc().i+1)%3], c.nodes[(c.dc().i+2)%3]
				if title == "only in the ring" {
					prepare(c, target)
					c.stopAndPowerOff(other.i)
				} else {
					c.stopAndPowerOff(other.i)
					prepare(c, target)
				}
				c.noteFencingCause(target.name)
				client.handleEvent(step.Fence{Token: 7777, Node: target.name, Action: "off"})
				c.runFor(3 * time.Second)
				if boots {
					c.boot(other.i)
				}
				c.waitFor("the answer", time.Minute, func() bool { _, ok := client.replies[7777]; return ok })
				t.Log(client.replies[7777])
				if client.replies[7777] == nil && target.up {
					t.Error("the client is told of a success, but the target has never left the ring")
				}
			})
		}
	}
}
