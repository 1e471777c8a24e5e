// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

import (
	"bytes"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/messaging"
	pb "github.com/quorate/quorate/proto/messaging/v1"
)

func member(t *rapid.T) messaging.MemberID {
	return messaging.MemberID{Node: messaging.NodeID(rapid.Uint32().Draw(t, "node")), Client: rapid.Uint64().Draw(t, "client")}
}

// The hand-written codec and protobuf must be able to read each other's output.
func TestDeliveryEncodingIsCompatibleWithProtobuf(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var evs []messaging.Event
		for range rapid.IntRange(0, 5).Draw(t, "events") {
			if rapid.IntRange(0, 3).Draw(t, "kind") == 0 {
				who := member(t)
				evs = append(evs, &messaging.ConfigChange{
					Ring:    messaging.RingID{Rep: who.Node, Seq: rapid.Uint64().Draw(t, "seq")},
					Members: []messaging.MemberID{who}, Joined: []messaging.MemberChange{{Member: who, Reason: messaging.ReasonJoin}},
				})
				continue
			}
			evs = append(evs, &messaging.Message{
				From:         member(t),
				Body:         rapid.SliceOfN(rapid.Byte(), 0, 300).Draw(t, "body"),
				Transitional: rapid.Bool().Draw(t, "transitional"),
			})
		}
		ds := FromEvents(evs)
		if n := len(ds); n > 0 && ds[n-1].Change == nil {
			ds[n-1].More = rapid.Bool().Draw(t, "more")
		}
		b, err := ds.AppendFrame(nil)
		if err != nil {
			t.Fatal(err)
		}
		var got pb.JoinResponse
		if err := proto.Unmarshal(b, &got); err != nil {
			t.Fatal(err)
		}
		if !proto.Equal(&got, ds.Proto()) {
			t.Fatalf("protobuf reads %v of %v", &got, ds.Proto())
		}
		theirs, err := proto.Marshal(ds.Proto())
		if err != nil {
			t.Fatal(err)
		}
		var back Deliveries
		if err := back.ParseFrame(theirs); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(ds, back, cmpopts.EquateEmpty()); diff != "" {
			t.Fatal(diff)
		}
	})
}

func TestRequestEncodingIsCompatibleWithProtobuf(t *testing.T) {
	for _, r := range []Request{{Leave: true}, {}, {Body: []byte("x")}, {Body: bytes.Repeat([]byte("y"), 300), More: true}} {
		b, err := r.AppendFrame(nil)
		if err != nil {
			t.Fatal(err)
		}
		var got pb.JoinRequest
		if err := proto.Unmarshal(b, &got); err != nil {
			t.Fatal(err)
		}
		if got.GetLeave() != nil != r.Leave || !bytes.Equal(got.GetMulticast().GetBody(), r.Body) || got.GetMulticast().GetMore() != r.More {
			t.Errorf("protobuf reads %v of %+v", &got, r)
		}
		theirs, err := proto.Marshal(&got)
		if err != nil {
			t.Fatal(err)
		}
		var back Request
		if err := back.ParseFrame(theirs); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(r, back, cmpopts.EquateEmpty()); diff != "" {
			t.Error(diff)
		}
	}
	var r Request
	if err := r.ParseFrame([]byte{0x0a, 0}); err != nil || !r.Other {
		t.Errorf("a second join is %+v, %v", r, err)
	}
}

// FuzzDeliveries checks that any accepted input survives a round trip.
func FuzzDeliveries(f *testing.F) {
	ds := FromEvents([]messaging.Event{&messaging.Message{From: messaging.MemberID{Node: 1, Client: 2}, Body: []byte("body")}, &messaging.ConfigChange{}})
	b, _ := ds.AppendFrame(nil)
	f.Add(b)
	f.Fuzz(func(t *testing.T, b []byte) {
		var ds Deliveries
		var r Request
		_ = r.ParseFrame(bytes.Clone(b))
		if ds.ParseFrame(bytes.Clone(b)) != nil {
			return
		}
		again, err := ds.AppendFrame(nil)
		if err != nil {
			t.Fatal(err)
		}
		var back Deliveries
		if err := back.ParseFrame(again); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(ds, back, cmpopts.EquateEmpty()); diff != "" {
			t.Fatal(diff)
		}
	})
}
