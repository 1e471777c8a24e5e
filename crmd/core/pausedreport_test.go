// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

// This test checks that a DC that resumes from a pause does not treat the loss of a node as confirmation of an old
// fencing. A node is fenced from storage, and the DC's machine is paused immediately afterward. During the pause,
// the fenced node stops its resources, rejoins, starts r0 and is then isolated. When the DC resumes, it sees only
// that the fenced node has left the ring. The cluster must fence that node a second time.
func TestDCFencesALostNodeAgainAfterResumingFromAPause(t *testing.T) {
	parallel(t)
	c, dc, witness, host := idleDCCluster(t)
	c.slow["r0 stop"] = 3 * time.Second
	dc.handleEvent(step.Fence{Token: 7777, Node: host.name, Action: "off"})
	c.runFor(time.Second)
	left := []messaging.MemberChange{
		{Member: witness.member, Reason: messaging.ReasonNodeDown},
		{Member: host.member, Reason: messaging.ReasonNodeDown},
	}

	dc.inGroup, dc.noBus = false, true
	c.split(map[int]int{dc.i: 1})
	c.runFor(6 * time.Second)
	host.startCRM()
	c.waitFor("r0", 20*time.Second, func() bool { return c.runningOn("r0") == host.name && host.core.node.Joined() })
	c.runFor(5 * time.Second)
	c.split(map[int]int{dc.i: 1, host.i: 2})
	c.runFor(5 * time.Second)

	c.part = map[int]int{host.i: 2}
	dc.inGroup, dc.noBus = true, false
	dc.setKnown([]messaging.MemberID{dc.member, witness.member})
	dc.deliverLater("group", 3*time.Millisecond, step.ConfigChange{Change: &messaging.ConfigChange{
		Ring: messaging.RingID{Rep: 1, Seq: c.ring + 1}, Members: dc.known(), Left: left,
		Joined: []messaging.MemberChange{{Member: witness.member, Reason: messaging.ReasonJoin}},
	}})
	dc.last["quorum"] = c.now + 4*time.Millisecond
	c.membership()
	dc.last["cib"] = c.now + 5*time.Millisecond
	c.adoptCIB(dc, witness)
	c.runFor(time.Minute)
	c.wantFencings(host.name, 2)
}
