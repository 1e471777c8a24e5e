// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// readmitUnderAnotherDC returns a cluster in which node5 was fenced from storage, has been unfenced, and runs r0 again.
// It also returns node1, called the witness, because no other running controller has seen the fencing. Node5 had no
// controller when it was fenced, and the controllers of node2, node3 and node4 have restarted since. One of these three
// nodes is the DC when node5 rejoins.
func readmitUnderAnotherDC(t *testing.T) (c *cluster, witness *simNode) {
	t.Helper()
	c = diskCluster(t, 5, "stop")
	n, witness := c.nodes[4], c.nodes[0]
	c.prefer(n)
	c.killCRM(n.i, time.Hour)
	c.waitFor("r0 elsewhere", time.Minute, func() bool { return c.fenced[n.name] > 0 && c.isIdle() && c.allRunning() })
	for _, other := range c.nodes[1:4] {
		c.killCRM(other.i, 100*time.Millisecond)
		c.runFor(5 * time.Second)
	}
	c.setAttr(witness.name, cib.AttrStorage, "disk full")
	c.runFor(5 * time.Second)
	c.setAttr(witness.name, cib.AttrStorage, "")
	if c.dc() == witness {
		c.fatalf("%s has not handed over the DC role", witness.name)
	}
	n.startCRM()
	c.runFor(time.Minute)
	if c.runningOn("r0") != n.name {
		c.fatalf("r0 has not returned to %s", n.name)
	}
	return c, witness
}

// electWitness ensures that node1 (the witness from readmitUnderAnotherDC) becomes the DC when
// the current DC leaves. The successor is chosen from the latest votes, and node1's latest
// vote says that node1 is unfit to be the DC. The method therefore restarts another node's
// controller, which makes all nodes vote again.
func (c *cluster) electWitness() {
	c.killCRM(3, 100*time.Millisecond)
	c.runFor(5 * time.Second)
}

func TestReadmittedNodeIsFencedAgainIfItIsLostAgain(t *testing.T) {
	parallel(t)
	c, _ := readmitUnderAnotherDC(t)
	c.electWitness()
	former := c.dc()
	c.split(map[int]int{4: 1, former.i: 1})
	c.runFor(time.Minute)
	c.wantFencings("node5", 2)
}

func TestReadmittedNodeKeepsItsResourcesWhenTheDCChanges(t *testing.T) {
	parallel(t)
	c, witness := readmitUnderAnotherDC(t)
	c.electWitness()
	c.dc().shutDown()
	c.runFor(time.Minute)
	if c.dc() != witness || c.runningOn("r0") != "node5" {
		c.fatalf("the DC is %s, and r0 runs on %s", c.dc().name, c.runningOn("r0"))
	}
}
