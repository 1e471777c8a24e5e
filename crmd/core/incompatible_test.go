// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/wire"
)

const upgradeAdvice = "a running cluster must be upgraded through release ad9bb27"

// makeTooOld makes a node look to the others as if it supported only protocol versions 1 and 2. The node receives only
// the handshake messages of the others. Like release 8dd9f1e, it does not notice that they are incompatible.
func (c *cluster) makeTooOld(n *simNode) {
	c.dropMessage = func(from, to *simNode, m *wire.Message) bool {
		switch old := (wire.Speaks{Min: 1, Max: 2}); {
		case from != n || to == n:
		case m.Vote != nil:
			m.Vote.Speaks = old
		case m.Offer != nil:
			m.Offer.Speaks = old
		case m.JoinRequest != nil:
			m.JoinRequest.Speaks = old
		case m.JoinAck != nil:
			m.JoinAck.Speaks = old
		}
		return from != n && to == n && !m.IsHandshake()
	}
}

// clusterWithR0OnFollower returns a cluster and a node that runs r0 and is not the DC.
func clusterWithR0OnFollower(t *testing.T, config string) (*cluster, *simNode) {
	c := formedCluster(t, 1, config)
	n := c.nodes[(c.dc().i+1)%len(c.nodes)]
	c.placeR0(n.name)
	c.wantR0On(n.name)
	return c, n
}

// In the following tests, the simulation fails if r0 is ever active on two nodes.

func TestTooOldNodeIsRefusedAndFenced(t *testing.T) {
	parallel(t)
	c, old := clusterWithR0OnFollower(t, fencedConfig())
	c.makeTooOld(old)
	c.killCRM(old.i, 100*time.Millisecond)
	c.waitFor("recovery", time.Minute, func() bool { return c.fenced[old.name] == 1 && c.isIdle() && c.allRunning() })
	if c.countLogged("upgrade "+old.name+"; "+upgradeAdvice) == 0 {
		c.fatalf("no log says how to upgrade")
	}
}

func TestTooOldNodeBlocksStartsIfFencingIsDisabled(t *testing.T) {
	parallel(t)
	c, old := clusterWithR0OnFollower(t, unfencedConfig())
	starts := c.check.starts
	c.makeTooOld(old)
	c.killCRM(old.i, 100*time.Millisecond)
	if c.runFor(5 * time.Minute); c.check.starts != starts || c.countLogged(upgradeAdvice) == 0 {
		c.fatalf("%d starts, and %d log entries that say how to upgrade", c.check.starts-starts, c.countLogged(upgradeAdvice))
	}
	c.crash(old.i)
	c.waitFor("recovery", time.Minute, func() bool { return c.isIdle() && c.allRunning() })
}

func TestTooOldDCFencesNodeBeforeRecoveringItsResources(t *testing.T) {
	parallel(t)
	c, upgraded := clusterWithR0OnFollower(t, fencedConfig())
	c.makeTooOld(c.dc())
	imitate := c.dropMessage
	c.dropMessage = func(from, to *simNode, m *wire.Message) bool { // The third node is as old as the DC.
		return (from == upgraded || to == upgraded) && imitate(from, to, m)
	}
	c.killCRM(upgraded.i, 100*time.Millisecond)
	c.waitFor("recovery", 10*time.Second, func() bool { return c.fenced[upgraded.name] == 1 && c.isIdle() && c.allRunning() })
	if c.countLogged(upgraded.name+": cannot join the DC") == 0 || c.countLogged(upgradeAdvice) == 0 {
		c.fatalf("no log says how to upgrade")
	}
}

// A member that has not announced its versions might just be slow, so the DC must not treat it as too old.
func TestMemberIsNotRefusedBeforeItAnnouncesItsVersions(t *testing.T) {
	parallel(t)
	c, slow := clusterWithR0OnFollower(t, fencedConfig())
	c.dropMessage = func(from, _ *simNode, m *wire.Message) bool { return from == slow && m.Vote != nil }
	c.killCRM(slow.i, 100*time.Millisecond)
	c.runFor(time.Second)
	c.dropMessage = nil
	c.waitFor("the join", 5*time.Minute, func() bool { return slow.core.node.Joined() && c.isIdle() })
	if len(c.fenced) > 0 || c.runningOn("r0") != slow.name || c.countLogged(upgradeAdvice) > 0 {
		c.fatalf("fenced: %v; r0 runs on %q", c.fenced, c.runningOn("r0"))
	}
}
