// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/wire"
)

// newClusterWithOlderNodes boots a cluster in which node1 and node2 imitate an older release, and only node3 is
// upgraded. Node3 boots last, so it has the shortest uptime.
func newClusterWithOlderNodes(t *testing.T, config string) (c *cluster, upgraded *simNode) {
	c = newCluster(t, 5, 3, config)
	upgraded = c.nodes[2]
	c.dropMessage = func(from, _ *simNode, m *wire.Message) bool {
		switch older := (wire.Speaks{Min: 1, Max: 2}); {
		case from == upgraded:
		case m.Vote != nil:
			m.Vote.Speaks, m.Vote.FeatureSet = older, history.FeatureSet
			m.Vote.DC = from.core.dc != nil
		case m.JoinRequest != nil:
			m.JoinRequest.Speaks = older
		case m.Offer != nil:
			m.Offer.Speaks = older
		case m.JoinAck != nil:
			m.JoinAck.Speaks = older
		}
		return m.NewRound != nil && from != upgraded
	}
	for i := range c.nodes {
		c.boot(i)
		c.runFor(5 * time.Second)
	}
	c.runFor(30 * time.Second)
	return c, upgraded
}

func TestUpgradedNodeIsElectedDCIfNoQuorumPolicyIsFreeze(t *testing.T) {
	for policy, want := range map[string]string{"freeze": "node3", "stop": "node1"} {
		t.Run(policy, func(t *testing.T) {
			c, _ := newClusterWithOlderNodes(t, withOption(fencedConfig(), "no-quorum-policy", policy))
			if c.dc().name != want || !c.isIdle() || !c.allRunning() {
				c.fatalf("the DC is %s, want an idle %s with all resources running", c.dc().name, want)
			}
		})
	}
}

func TestUpgradedNodeBecomesDCWhenPolicyChangesToFreeze(t *testing.T) {
	c, upgraded := newClusterWithOlderNodes(t, fencedConfig())
	c.dc().changeOption("no-quorum-policy", "freeze")
	if c.runFor(5 * time.Second); c.dc() != upgraded {
		c.fatalf("the DC is %s, want %s", c.dc().name, upgraded.name)
	}
}
