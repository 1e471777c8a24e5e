// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/wire"
)

// clusterWithUnjoinedNode3 returns a cluster in which r0 runs on node3 and the DC's controller has just been
// killed. The join requests of node3 are dropped, so node3 cannot join the next DC.
func clusterWithUnjoinedNode3(t *testing.T, config string) *cluster {
	t.Helper()
	c := newCluster(t, 1, 3, config)
	for i := range c.nodes {
		c.boot(i)
		c.runFor(time.Second)
	}
	c.runFor(10 * time.Second)
	c.pinToNode3()
	c.dropMessage = func(from, _ *simNode, m *wire.Message) bool { return from.i == 2 && m.JoinRequest != nil }
	c.killCRM(c.dc().i, 100*time.Millisecond)
	return c
}

func TestUnjoinedMemberIsFencedAtJoinDeadline(t *testing.T) {
	parallel(t)
	for name, prepare := range namedVariants(t, map[string]func(*cluster){
		"running":       func(*cluster) {},
		"shutting down": func(c *cluster) { c.setAttr("node3", "shutdown", "1") },
		"failure is not written at once": func(c *cluster) {
			until := c.now + 40*time.Second
			c.dropWrite = func(_ *simNode, req cib.Request) bool {
				isFailure := strings.Contains(string(req.Data), "banned")
				if isFailure && c.now < until && c.graphs > 0 {
					c.fatalf("the DC planned although the CIB does not show the failure")
				}
				return isFailure && c.now < until
			}
			c.graphs = 0
		},
	}) {
		t.Run(name, func(t *testing.T) {
			c := clusterWithUnjoinedNode3(t, fencedConfig())
			c.runFor(time.Second)
			prepare(c)
			starts := c.check.starts
			if c.runFor(23 * time.Second); len(c.fenced) > 0 || c.check.starts != starts {
				c.fatalf("before the deadline: %d starts; fenced: %v", c.check.starts-starts, c.fenced)
			}
			c.waitFor("recovery", time.Minute, func() bool { return c.fenced["node3"] == 1 && c.allRunning() })
		})
	}
}

func TestLateJoinSucceedsIfFencingFails(t *testing.T) {
	parallel(t)
	c := clusterWithUnjoinedNode3(t, fencedConfig())
	c.fenceOK = func(string) bool { return false }
	starts := c.check.starts
	c.runFor(time.Minute)
	c.dropMessage = nil
	c.waitFor("the join", 10*time.Second, func() bool { return c.allJoined() && c.isIdle() })
	if c.check.starts != starts {
		c.fatalf("%d starts", c.check.starts-starts)
	}
}

// This test checks that a restarted controller ignores a shutdown command that was meant for the previous
// controller process. The DC sends the command just after that process has died. The restarted controller receives
// the command before it knows which node is the DC, and must keep running.
func TestShutdownCommandDoesNotApplyToRestartedController(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 2, fencedConfig())
	dc := c.dc()
	n, sent := c.nodes[(dc.i+1)%3], false
	c.dropMessage = func(from, to *simNode, m *wire.Message) bool {
		if !sent && from == dc && m.Vote != nil {
			sent = true
			c.send(dc, &wire.Message{Shutdown: &wire.Shutdown{To: n.id}})
		}
		return false
	}
	c.killCRM(n.i, 100*time.Millisecond)
	c.runFor(10 * time.Second)
	if r := dc.core.view.Nodes.Get(n.core.view.UUID()); !sent || !n.crm || !r.Is(nodes.Member) {
		c.fatalf("the order was sent: %t; the controller runs: %t; the node is %s", sent, n.crm, r.State())
	}
}
