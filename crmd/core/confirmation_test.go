// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// This test checks that a manual fencing confirmation is ignored if the target node has booted again after the
// confirmation.
//
// The target node crashes, and an administrator confirms that the target is down. The DC's machine is paused
// before the DC has read the confirmation. During the pause, the target boots, starts r0 and is then isolated by a
// partition. The DC resumes and announces the outdated confirmation. The cluster must nevertheless fence the
// target.
func TestLateFencingConfirmationIsIgnoredAfterReboot(t *testing.T) {
	parallel(t)
	c, dc, witness, host := idleDCCluster(t)
	c.deadDevice = "fence"
	c.crash(host.i)
	c.runFor(10 * time.Second)
	var unread step.Message
	c.dropMessage = func(from, to *simNode, m *wire.Message) bool {
		if to == dc && m.FenceManual != nil {
			unread = step.Message{From: from.member, Msg: m}
		}
		return to == dc && m.FenceManual != nil
	}
	witness.handleEvent(step.ConfirmFenced{Token: 7777, Node: host.name})
	c.deadDevice, dc.inGroup, dc.noBus = "", false, true
	c.split(map[int]int{dc.i: 1})
	c.runFor(70 * time.Second)
	c.boot(host.i)
	c.waitFor("r0 on "+host.name, 3*time.Minute, func() bool { return c.runningOn("r0") == host.name })
	c.runFor(10 * time.Second)
	c.split(map[int]int{dc.i: 1, host.i: 2})
	c.runFor(10 * time.Second)

	before := c.fenced[host.name]
	c.part = map[int]int{host.i: 2}
	dc.inGroup, dc.noBus = true, false
	dc.deliverLater("group", 5*time.Millisecond, unread)
	c.membership()
	dc.deliverLater("group", 0, step.ConfigChange{Change: &messaging.ConfigChange{
		Ring:    messaging.RingID{Rep: 1, Seq: c.ring},
		Members: dc.known(),
		Left:    []messaging.MemberChange{{Member: witness.member, Reason: messaging.ReasonNodeDown}},
		Joined:  []messaging.MemberChange{{Member: witness.member, Reason: messaging.ReasonJoin}},
	}})
	c.adoptCIB(dc, witness)
	c.runFor(2 * time.Minute)
	c.wantFencings(host.name, before+1)
}

func TestManualFencingConfirmationGetsAReplyEvenIfTheDCCrashes(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 31, fencedConfig())
	dc := c.dc()
	client, lost := c.nodes[(dc.i+1)%3], c.nodes[(dc.i+2)%3]
	c.fenceOK = func(string) bool { return false }
	c.crash(lost.i)
	c.runFor(10 * time.Second)
	client.handleEvent(step.ConfirmFenced{Token: 7777, Node: lost.name})
	c.killCRM(dc.i, 100*time.Millisecond)
	c.waitFor("the answer", time.Minute, func() bool { _, answered := client.replies[7777]; return answered })
}
