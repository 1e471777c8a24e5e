// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/lrmd/hold"
	"github.com/quorate/quorate/messaging"
)

var firstRing = messaging.RingID{Rep: 1, Seq: 4}

// ringWithout returns a quorum view in which node1 and node2 are members, and the given node is absent.
func ringWithout(absent messaging.Node) messaging.QuorumView {
	absent.Votes = 1
	return messaging.QuorumView{
		Ring: firstRing, Self: 1, Quorate: true, ExpectedVotes: 3, TotalVotes: 2, Quorum: 2,
		Nodes: []messaging.Node{{ID: 1, Name: "node1", Votes: 1, Member: true}, {ID: 2, Name: "node2", Votes: 1, Member: true}, absent},
	}
}

// trustedController returns a controller on node1 in a round of the given nodes, all of which have reported. The quorum view
// lists node3 as absent.
func trustedController(t *testing.T, away roll.Away, nodes ...messaging.NodeID) *Core {
	t.Helper()
	cfg := view.DefaultConfig(1, "node1", func() string { return "id" })
	cfg.Memory = roll.Memory{Trusted: true, Away: away}
	c := New(cfg, step.Time{})
	root, err := document.Parse([]byte(`<cib><configuration><crm_config/><nodes/><resources/></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	c.view.Root = root
	c.node.OnHolds(hold.Update{Seal: "seal"})
	c.onQuorum(ringWithout(messaging.Node{ID: 3, Name: "node3"}))
	change := &messaging.ConfigChange{Ring: firstRing}
	for _, id := range nodes {
		change.Members = append(change.Members, messaging.MemberID{Node: id, Client: 1})
	}
	c.onGroupJoined(change.Members[0])
	c.onConfigChange(change)
	deliverOwnRoll(c)
	for _, id := range nodes[1:] {
		deliverRoll(c, id, roll.Message{Kind: roll.Report})
	}
	return c
}

func deliverRoll(c *Core, from messaging.NodeID, m roll.Message) {
	m.Round = c.view.Roll.Round()
	c.onMessage(step.Message{From: messaging.MemberID{Node: from, Client: 1}, Msg: &wire.Message{Roll: &m}})
}

func deliverOwnRoll(c *Core) {
	for _, a := range c.view.Take() {
		if s, ok := a.(step.Send); ok && s.Msg.Roll != nil {
			deliverRoll(c, 1, *s.Msg.Roll)
		}
	}
}

func TestNodeWithANewIDIsAccountedForOnlyIfItWasDown(t *testing.T) {
	for name, tc := range map[string]struct {
		away roll.Away
		want bool
	}{
		"lost":                {nil, false},
		"left with a service": {roll.Away{"3": {{Resource: "web"}}}, false},
		"down":                {roll.Away{"3": nil}, true},
	} {
		t.Run(name, func(t *testing.T) {
			c := trustedController(t, tc.away, 1, 2)
			c.onQuorum(ringWithout(messaging.Node{ID: 4, Name: "Node3"}))
			deliverOwnRoll(c)
			if got := c.view.Roll.IsComplete(c.view.ClusterNodes()); got != tc.want {
				t.Errorf("all nodes are accounted for: %v, want %v", got, tc.want)
			}
		})
	}
}

// The quorum view and the group are separate streams, so the view can lack a node whose controller is a member.
func TestRemovalOfAMemberDoesNotHideItsHolds(t *testing.T) {
	c := trustedController(t, nil, 1, 2, 3)
	c.onRemoveNode(&wire.RemoveNode{Name: "node3"})
	web := hold.Hold{Resource: "web"}
	deliverRoll(c, 3, roll.Message{Kind: roll.Found, Machine: "3", Holds: []hold.Hold{web}})
	if !c.view.Roll.Has("3", web) {
		t.Error("the table lacks a hold that a member has announced")
	}
}
