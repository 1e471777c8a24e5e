// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// restartController kills a node's controller and starts a new one. If joinsFirst is true, the group reports the join
// of the new controller just before the exit of the old one. The messaging layer uses that order if the restart happens
// while the ring is stalled, for example because it is waiting for a silent node.
func (c *cluster) restartController(n *simNode, joinsFirst bool) {
	if !joinsFirst {
		c.killCRM(n.i, 100*time.Millisecond)
		return
	}
	old := n.member
	n.crm, n.inGroup = false, false
	n.crmGen++
	n.announceJoin = func() { c.announceJoinThenExit(n, old) }
	c.after(100*time.Millisecond, n.startCRM)
}

// announceJoinThenExit reports the join of a node's present controller, and then the exit of its old one.
func (c *cluster) announceJoinThenExit(n *simNode, old messaging.MemberID) {
	var both, after []messaging.MemberID
	for _, o := range c.nodes {
		if o == n {
			both = append(both, old)
		}
		if o.inGroup {
			both, after = append(both, o.member), append(after, o.member)
		}
	}
	ring := messaging.RingID{Rep: 1, Seq: c.ring}
	for _, o := range c.nodes {
		if !o.inGroup {
			continue
		}
		o.setKnown(after)
		o.deliverLater("group", 0, step.ConfigChange{Change: &messaging.ConfigChange{
			Ring: ring, Members: slices.Clone(both), Joined: []messaging.MemberChange{{Member: n.member, Reason: messaging.ReasonJoin}},
		}})
		o.deliverLater("group", 0, step.ConfigChange{Change: &messaging.ConfigChange{
			Ring: ring, Members: slices.Clone(after), Left: []messaging.MemberChange{{Member: old, Reason: messaging.ReasonProcDown}},
		}})
	}
}

// A controller dies before it has read the order to stop a resource, and is restarted at once. The DC must repeat the
// stop. It must not wait for the lost order to time out and then fence the healthy node.
func TestLostStopIsRepeatedWhenAControllerIsRestarted(t *testing.T) {
	parallel(t)
	for _, joinsFirst := range variants(t, []bool{false, true}) {
		t.Run(fmt.Sprintf("joinsFirst=%v", joinsFirst), func(t *testing.T) {
			c := formedCluster(t, 30, fencedConfig())
			var host *simNode
			rsc := ""
			for _, r := range all {
				if n := c.nodes[c.runningOn(r)[4]-'1']; n != c.dc() {
					host, rsc = n, r
				}
			}
			lost := false
			c.dropMessage = func(_, to *simNode, m *wire.Message) bool {
				lost = lost || m.Invoke != nil
				return to == host && m.Invoke != nil
			}
			c.modify("constraints", `<rsc_location id="ban" rsc="`+rsc+`" node="`+host.name+`" score="-INFINITY"/>`)
			c.waitFor("the order", 5*time.Second, func() bool { return lost })
			c.runFor(10 * time.Millisecond)
			c.dropMessage = nil
			c.noteFencingCause(host.name)
			c.restartController(host, joinsFirst)
			took := c.waitFor("the move", 10*time.Minute, func() bool { on := c.runningOn(rsc); return on != "" && on != host.name })
			if c.fenced[host.name] > 0 || took > 10*time.Second {
				t.Errorf("the move took %v, and the healthy %s was fenced %d times", took, host.name, c.fenced[host.name])
			}
		})
	}
}
