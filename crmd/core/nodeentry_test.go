// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
)

// loseNodeWithoutFencing crashes a node that runs r0, and returns that node. It also prevents all fence devices
// from running, so the node is not fenced.
func (c *cluster) loseNodeWithoutFencing() *simNode {
	n := c.nodes[(c.dc().i+1)%3]
	c.placeR0(n.name)
	c.wantR0On(n.name)
	c.dropMessage = func(_, _ *simNode, m *wire.Message) bool { return m.FenceRun != nil }
	c.crash(n.i)
	c.runFor(10 * time.Second)
	c.wantFencings(n.name, 0)
	return n
}

func TestLostNodeIsFencedDespiteDeletedNodeEntry(t *testing.T) {
	parallel(t)
	withControl(t, "the entry is deleted", func(t *testing.T, deletes bool) {
		c := formedCluster(t, 1, fencedConfig())
		n := c.loseNodeWithoutFencing()
		path := "/cib/configuration/nodes/node[@uname='" + n.name + "']"
		if deletes {
			c.deleteAndSettle(path)
		}
		c.runFor(3 * time.Minute)
		if on := c.runningOn("r0"); on != "" && on != n.name {
			c.fatalf("r0 was started on %s without a fencing", on)
		}
		c.dropMessage = nil
		c.awaitRecovery(10 * time.Minute)
		c.wantFencings(n.name, 1)

		c.deleteAndSettle(path)
		if document.ChildWith(document.Section(c.dc().root, "nodes"), "node", "uname", n.name) != nil {
			c.fatalf("the entry of %s was restored although the node is known to be down", n.name)
		}
	})
}

// This test checks that an administrator can remove a lost node that has not been fenced. After the removal, the
// cluster must not restore the node's entry in the nodes section.
func TestLostNodeCanBeRemovedWithoutFencing(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 1, fencedConfig())
	n := c.loseNodeWithoutFencing()
	c.dc().handleEvent(step.RemoveNode{Token: 7777, Node: n.name})
	c.runFor(5 * time.Second)
	if document.ChildWith(document.Section(c.dc().root, "nodes"), "node", "uname", n.name) != nil {
		c.fatalf("the entry of %s is still there", n.name)
	}
}
