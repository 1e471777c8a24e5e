// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// delayedPromotion configures a clone whose promotions wait in the executor for 20 s.
const delayedPromotion = "primitive svc ocf:test:hooked op promote interval=0 start-delay=20s\nclone db svc meta promotable=true"

// beginDelayedPromotion returns when a promotion is waiting in the executor of node3. That promotion creates the file
// "twice" if it runs while node1 is promoted.
func (c *cluster) beginDelayedPromotion() {
	c.write("hook-promote-node3", 0o644, "[ ! -e promoted-node1 ] || touch twice")
	c.setPromotionScore(3, "100")
	lab.Until(c.t, limit, "the promotion is submitted", c.fileContains("node3.log", "rsc:svc action:promote"))
}

// This test checks that a node discards a delayed promotion when it has lost the DC and stops its resources by itself.
// The promotion is still waiting for its start delay at that point. Fencing is disabled, and all agents are quick. The
// node loses its messaging daemon. In the control case, it loses the network instead.
func TestIsolatedNodeDropsWaitingPromotion(t *testing.T) {
	withControl(t, func(t *testing.T, losesDaemon bool) {
		c := newCluster(t, 3)
		c.write("ocf/test/hooked", 0o755, strings.ReplaceAll(hookedAgent, "@DIR@", c.dir))
		c.start(1, 2)
		c.awaitOnline(1, 2)
		c.startWithSeparateDaemon(3, "messagingd")
		c.awaitOnline(1, 2, 3)
		c.loadConfig(1, noFencing+delayedPromotion)
		c.awaitIdle(1)
		c.beginDelayedPromotion()
		c.setPromotionScore(1, "10")
		c.loadConfig(1, "primitive svc ocf:test:hooked") // Remove the start delay for node1's promotion.
		if losesDaemon {
			c.signal(3, "messagingd", syscall.SIGTERM)
		} else {
			c.isolateNode3()
		}
		c.awaitCreation("promoted-node1")
		lab.Until(t, limit, "node3 stops its instance", c.fileContains("actions.log", "stop node3"))
		if c.hasFile("twice") {
			t.Errorf("node3 was promoted while node1 was promoted:\n%s", c.read("actions.log"))
		}
	})
}
