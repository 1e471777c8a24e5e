// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/wire"
)

// This test checks that an upgraded DC keeps the transient attributes that were set while the DC ran Quorate's second
// release. A DC of that release does not update a node's boot ID in the CIB when the node reboots. An attribute that
// was set after the reboot can therefore be mistaken for a leftover from an earlier boot.
func TestAttributesSurviveUpgradeOfTheDC(t *testing.T) {
	c, isOlder := newCluster(t, 910, 3, unfencedConfig()), true
	c.dropMessage = func(_, _ *simNode, m *wire.Message) bool {
		switch older := (wire.Speaks{Min: 1, Max: 2}); {
		case !isOlder:
		case m.Vote != nil:
			m.Vote.Speaks, m.Vote.BootID = older, ""
		case m.JoinRequest != nil:
			m.JoinRequest.Speaks, m.JoinRequest.BootID = older, ""
		case m.Offer != nil:
			m.Offer.Speaks = older
		case m.JoinAck != nil:
			m.JoinAck.Speaks = older
		}
		return false
	}
	c.bootAndSettle()
	restarted := map[int]bool{}
	changeDC := func() {
		restarted[c.dc().i] = true
		c.killCRM(c.dc().i, 2*time.Second)
		c.runFor(20 * time.Second)
	}
	for _, n := range c.nodes {
		c.setAttr(n.name, nodes.BootIDAttr, "an earlier boot")
	}
	changeDC()
	for _, n := range c.nodes {
		c.setAttr(n.name, "pingd", "1")
	}
	isOlder = false
	changeDC()
	for _, n := range c.nodes {
		if got := c.attrOf(n.name, "pingd"); !restarted[n.i] && got != "1" {
			c.fatalf("pingd of %s is %q although the node has not rebooted since it was set", n.name, got)
		}
	}
}
