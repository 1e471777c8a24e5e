// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
)

// healLate heals the partition, but merges the CIBs only after the process groups have merged. In a real cluster,
// this order occurs when the CIB replicas need extra time to synchronize.
func (c *cluster) healLate(by time.Duration) {
	c.part = map[int]int{}
	c.membership()
	var best *simNode
	for _, n := range c.nodes {
		if best == nil || operation.VersionOf(best.root).Compare(operation.VersionOf(n.root)) < 0 {
			best = n
		}
	}
	for _, n := range c.nodes {
		if n != best {
			n.root, n.table = document.Clone(best.root), best.table
		}
		root := n.root
		n.deliverLater("cib", by, step.CIBSnapshot{Root: root, Version: operation.VersionOf(root)})
	}
}

func (c *cluster) allJoined() bool {
	d := c.dc()
	if d == nil {
		return false
	}
	for _, n := range c.nodes {
		if n.core.view.DC != d.member || !n.core.node.Joined() || d.core.dc.Phase(n.member) != join.Confirmed {
			return false
		}
	}
	return true
}

// This test checks that all nodes join promptly after two partitions merge, no matter how soon the two CIBs are
// merged. If the CIB is replaced during the election, the DCs of both partitions send join offers. The losing DC
// then receives the winning DC's offer too early, before it is ready to accept an offer.
func TestAllNodesJoinAfterPartitionsMerge(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(40)) {
		c := formedCluster(t, 500+seed, unfencedConfig())
		c.split(map[int]int{int(seed % 3): 1})
		c.runFor(1500 * time.Millisecond)
		c.waitFor("majority", 10*time.Second, func() bool { return c.isIdle() && c.allRunning() })
		c.healLate(time.Duration(seed/4) * time.Millisecond / 2)
		c.waitFor("all joined", time.Second, c.allJoined)
		c.waitFor("rest", 5*time.Second, func() bool { return c.isIdle() && c.allRunning() })
	}
}

// This test checks that a join is retried if any one of its four messages is lost.
func TestJoinIsRetriedIfMessageIsLost(t *testing.T) {
	parallel(t)
	lost := map[string]func(*wire.Message) bool{
		"offer":   func(m *wire.Message) bool { return m.Offer != nil && len(m.Offer.To) > 0 },
		"request": func(m *wire.Message) bool { return m.JoinRequest != nil },
		"ack":     func(m *wire.Message) bool { return m.JoinAck != nil },
		"confirm": func(m *wire.Message) bool { return m.JoinConfirm != nil },
	}
	for what, match := range namedVariants(t, lost) {
		t.Run(what, func(t *testing.T) {
			c := formedCluster(t, 600, unfencedConfig())
			i := 0
			if c.dc().i == 0 {
				i = 1
			}
			id, drops := c.nodes[i].id, 1
			c.dropMessage = func(from *simNode, to *simNode, m *wire.Message) bool {
				if drops == 0 || !match(m) || (from.id != id && to.id != id) {
					return false
				}
				if m.JoinAck != nil && m.JoinAck.To.Node != id {
					return false
				}
				drops--
				c.tracef("lost: %s from %s to %s", what, from.name, to.name)
				return true
			}
			c.killCRM(i, 100*time.Millisecond)
			c.runFor(150 * time.Millisecond)
			c.waitFor("all joined", 3*time.Second, c.allJoined)
			if drops != 0 {
				c.fatalf("nothing was lost")
			}
			c.waitFor("rest", 5*time.Second, func() bool { return c.isIdle() && c.allRunning() })
		})
	}
}

// This test checks that a member can restart its join. If a member finds that it has not joined, it must announce
// itself to the DC, and the DC must reply with a new join offer.
func TestUnjoinedMemberRequestsNewJoinOffer(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 601, unfencedConfig())
	for _, n := range c.nodes {
		if n.core.dc != nil {
			continue
		}
		n.core.node.AwaitOffer()
		n.handleEvent(step.TimerFired{Name: "announce"})
		c.runFor(5 * time.Millisecond)
		c.waitFor("joined", time.Second, func() bool { return c.isIdle() && c.allJoined() })
	}
}

// This test checks that an election finishes even if one controller never votes and the other votes arrive very
// late.
func TestSilentMemberDoesNotBlockElection(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 602, unfencedConfig())
	silent := (c.dc().i + 1) % 3
	c.killCRM(silent, 100*time.Millisecond)
	until := c.now + time.Second
	c.dropMessage = func(from, to *simNode, m *wire.Message) bool {
		if m.Vote == nil || c.now > until {
			return false
		}
		if member := from.member; from.i != silent {
			c.after(130*time.Second, func() { to.handleEvent(step.Message{From: member, Msg: m}) })
		}
		return true
	}
	c.runFor(time.Second)
	c.crashResource("r0")
	c.waitFor("recovery", 10*time.Minute, func() bool { return c.isIdle() && c.allRunning() })
}

// This test checks that the DC stops waiting for a join if the joining node crashes. The unfinished join must not
// delay the recovery of an unrelated resource.
func TestDCAbandonsJoinOfCrashedMember(t *testing.T) {
	parallel(t)
	for what, match := range map[string]func(*wire.Message) bool{
		"request": func(m *wire.Message) bool { return m.JoinRequest != nil },
		"confirm": func(m *wire.Message) bool { return m.JoinConfirm != nil },
	} {
		c := formedCluster(t, 603, withFastMonitors(unfencedConfig()))
		n := c.nodes[(c.dc().i+1)%3]
		c.crash(n.i)
		c.runFor(5 * time.Second)
		c.dropMessage = func(from, _ *simNode, m *wire.Message) bool { return from == n && match(m) }
		c.boot(n.i)
		c.runFor(300 * time.Millisecond)
		c.crash(n.i)
		c.runFor(1300 * time.Millisecond)
		c.crashResource("r0")
		if took := c.waitFor("recovery", time.Minute, func() bool { return c.isIdle() && c.allRunning() }); took > 2*time.Second {
			c.fatalf("without the %s the recovery of something else took %v", what, took)
		}
	}
}
