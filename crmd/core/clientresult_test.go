// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
)

// This test checks that a client's fencing request fails if the fence device reports success but the target stays
// in the ring. Clients such as a lock manager take a successful fencing to mean that the machine is off. A machine
// that is in the ring is not off, even if the cluster runs no resources there.
func TestFencingRequestFailsIfTargetStaysInRing(t *testing.T) {
	parallel(t)
	for title, prepare := range namedVariants(t, map[string]func(*cluster, *simNode){
		"member":              func(*cluster, *simNode) {},
		"controller has died": func(c *cluster, n *simNode) { c.killCRM(n.i, time.Hour) },
		"only in the ring": func(c *cluster, n *simNode) {
			c.stopAndPowerOff(n.i)
			c.runFor(10 * time.Second)
			c.bootWithoutController(n.i)
			c.runFor(10 * time.Second)
		},
	}) {
		for _, lies := range variants(t, []bool{false, true}) {
			c := formedCluster(t, 640, fencedConfig())
			c.devicesLie = lies
			client, target := c.nodes[(c.dc().i+1)%3], c.nodes[(c.dc().i+2)%3]
			prepare(c, target)
			c.noteFencingCause(target.name)
			client.handleEvent(step.Fence{Token: 7777, Node: target.name, Action: "off"})
			c.waitFor("the answer", 30*time.Second, func() bool { _, ok := client.replies[7777]; return ok })
			err := client.replies[7777]
			isRefuted := errors.Is(err, crmd.ErrFencing) && strings.Contains(err.Error(), "still in the ring")
			if lies && !isRefuted || !lies && err != nil {
				t.Errorf("%s: with a lying device = %t, the client is told %v", title, lies, err)
			}
		}
	}
}

// This test checks that a client's fencing request succeeds if the target reboots so quickly that the other nodes
// never see a ring without the target. The target runs no controller before or after the reboot.
func TestFencingRequestSucceedsIfTargetRebootsQuickly(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 641, fencedConfig())
	c.devicesLie = true
	client, target := c.nodes[(c.dc().i+1)%3], c.nodes[(c.dc().i+2)%3]
	c.stopAndPowerOff(target.i)
	c.runFor(10 * time.Second)
	c.bootWithoutController(target.i)
	c.runFor(10 * time.Second)
	c.noteFencingCause(target.name)
	client.handleEvent(step.Fence{Token: 7777, Node: target.name, Action: "reboot"})
	c.runFor(2 * time.Second)
	c.bootWithoutController(target.i)
	c.waitFor("the answer", 30*time.Second, func() bool { _, ok := client.replies[7777]; return ok })
	if err := client.replies[7777]; err != nil {
		t.Error(err)
	}
}
