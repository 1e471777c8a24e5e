// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/lrmd/hold"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/transition/graph"
)

// A claim that comes back to its sender as a transitional message may have been granted on the source, which then runs migrate_to.
// Without the pin, a stop or probe would end the target's hold just before the resource arrives.
func TestTargetKeepsItsPinIfItsClaimComesBackDuringAChangeOfRing(t *testing.T) {
	v := view.New(view.DefaultConfig(1, "node1", func() string { return "id" }), step.Time{})
	root, err := document.Parse([]byte(`<cib><configuration><crm_config/><nodes/><resources/></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	v.Root, v.HaveQuorum = root, true
	v.Member, v.DC = messaging.MemberID{Node: 1, Client: 1}, messaging.MemberID{Node: 2, Client: 1}
	self, source := v.Peers.Get(1), v.Peers.Get(2)
	self.Name, self.Member, source.Name, source.Member = "node1", v.Member, "node2", v.DC
	l := newNode(v)
	l.joined = 1
	l.OnHolds(hold.Update{Seal: "seal"})
	openRound := func(round roll.Round) {
		v.Rounds++
		v.Roll.Enter(round, []roll.Machine{"1", "2"}, true)
		deliver := func(from roll.Machine, m roll.Message) {
			m.Round = round
			v.Roll.Deliver(from, m)
			l.OnRoll(&m)
		}
		deliver("1", *v.Take()[0].(step.Send).Msg.Roll)
		deliver("2", roll.Message{Kind: roll.Report, Machine: "2", Holds: []hold.Hold{{Resource: "vm"}}})
		deliver("1", roll.Message{Kind: roll.Ready})
		deliver("2", roll.Message{Kind: roll.Ready})
	}
	proceed := func() (pin *step.Pin, order *wire.Invoke) {
		l.tendArrivals()
		for _, a := range v.Take() {
			if p, ok := a.(step.Pin); ok {
				pin = &p
			} else if s, ok := a.(step.Send); ok && s.Msg.Invoke != nil {
				order = s.Msg.Invoke
			}
		}
		return pin, order
	}

	openRound("first")
	deliverOrder(l, &wire.Invoke{
		To: 1, Source: 2, Key: "key",
		Action: graph.Action{Operation: "migrate_to", OnNode: "node2", Primitive: &graph.Primitive{ID: "vm"}},
		Claim: &roll.Claim{
			Round: "first", Machine: "2", Peer: "1", Limit: 1, Hold: hold.Hold{Resource: "vm", Role: hold.Outgoing, Peer: "node1"},
		},
	})
	pin, _ := proceed()
	if pin == nil {
		t.Fatal("the target has not pinned the resource")
	}
	l.OnHolds(hold.Update{Seal: "seal", Resource: "vm", Holds: hold.OfPin("vm", "node2"), Position: pin.Permit.Position})
	_, order := proceed()
	if order == nil {
		t.Fatal("the target has not sent the claim")
	}
	l.OnInvoke(self, order, true)
	if pin, _ = proceed(); pin != nil {
		t.Fatal("the target has unpinned the resource, although the source may be migrating it")
	}
	openRound("second")
	if pin, _ = proceed(); pin == nil || pin.Source != "" {
		t.Errorf("the source has reported that it migrates nothing, but the target's request is %+v", pin)
	}
}
