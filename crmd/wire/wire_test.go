// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

import (
	"errors"
	"reflect"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/lrmd/hold"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/transition/graph"
)

func samples() []*Message {
	return []*Message{
		{Vote: &Vote{Round: "1.5/1.2", Name: "node1", FeatureSet: "3.16.1", Uptime: time.Hour, DC: true, Older: []messaging.NodeID{2}}},
		{Offer: &Offer{JoinID: 3, To: []messaging.MemberID{{Node: 1, Client: 2}}, Settled: true}},
		{JoinConfirm: &JoinConfirm{JoinID: 3, LRM: []byte("<lrm/>"), Shutdown: true}},
		{Announce: &Announce{To: messaging.MemberID{Node: 1, Client: 2}}},
		{Invoke: &Invoke{To: 2, Key: "1:2:0:x", Action: graph.Action{
			Kind: graph.RscOp, ID: 1, Operation: "start", Primitive: &graph.Primitive{ID: "a", Class: "ocf"},
			Attributes: []graph.Attr{{Name: "CRM_meta_timeout", Value: "20000"}}, Downed: []graph.Downed{{Node: "1"}},
		}}},
		{FenceEvent: &fencing.Event{ID: "x", Target: "node1", State: "success", Completed: time.Unix(1600000000, 0).UTC()}},
		{Roll: &roll.Message{
			Round: "4", Kind: roll.Report, Machine: "1", Position: 2, Holds: []hold.Hold{{Resource: "db:1", Role: hold.Promoted}},
			Away: roll.Away{"2": {{Resource: "web"}}, "3": nil},
		}},
		{Invoke: &Invoke{To: 2, Claim: &roll.Claim{
			Round: "4", Machine: "1", Hold: hold.Hold{Resource: "vm", Role: hold.Outgoing, Peer: "node2"}, Limit: roll.Unlimited, Peer: "2",
		}}},
		{Forget: &Forget{ID: "x", To: 1, Interval: 10 * time.Second, FailuresOnly: true}},
	}
}

func TestMessagesAreUnchangedAfterEncodingAndDecoding(t *testing.T) {
	for _, m := range samples() {
		b, err := Encode(m)
		if err != nil {
			t.Fatal(err)
		}
		got, err := Decode(b)
		if err != nil {
			t.Fatal(err)
		}
		m.V = Oldest
		if m.IsHandshake() {
			m.V = handshakeVersion
		}
		switch {
		case m.Vote != nil:
			m.Vote.Speaks, m.Vote.Outvote = Spoken(), Outvote{IsDC: true, Rank: "-1"}
		case m.Offer != nil:
			m.Offer.Speaks = Spoken()
		}
		if diff := cmp.Diff(m, got); diff != "" {
			t.Error(diff)
		}
	}
}

// FuzzDecode checks that Decode returns either a message or ErrBad for any input, and that a decoded message can
// be encoded again.
func FuzzDecode(f *testing.F) {
	for _, m := range samples() {
		b, err := Encode(m)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b)
	}
	f.Add([]byte{0xdf, 0xff, 0xff, 0xff, 0xff})
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := Decode(b)
		if err != nil {
			if !errors.Is(err, ErrBad) {
				t.Errorf("error without a sentinel: %v", err)
			}
			return
		}
		again, err := Encode(m)
		if err != nil {
			t.Fatalf("read but not written: %v", err)
		}
		if back, err := Decode(again); err != nil || reflect.TypeOf(back) != reflect.TypeOf(m) {
			t.Fatalf("written but not read: %v", err)
		}
	})
}
