// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

import (
	"encoding/hex"
	"errors"
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/go-msgpack/v2/codec"

	"github.com/quorate/quorate/messaging"
)

func raw(t *testing.T, m any) []byte {
	t.Helper()
	var b []byte
	if err := codec.NewEncoderBytes(&b, &codec.MsgpackHandle{}).Encode(m); err != nil {
		t.Fatal(err)
	}
	return b
}

func TestOnlyHandshakeMessagesBypassVersionCheck(t *testing.T) {
	for _, v := range []int{0, Newest + 1} {
		if _, err := Decode(raw(t, &Message{V: v, Shutdown: &Shutdown{To: 1}})); !errors.Is(err, ErrBad) {
			t.Errorf("version %d: got %v", v, err)
		}
	}
	later := Speaks{Newest + 1, Newest + 2}
	b, err := Encode(&Message{V: Newest, JoinRequest: &JoinRequest{JoinID: 1, Speaks: later}})
	if err != nil {
		t.Fatal(err)
	}
	m, err := Decode(b)
	if err != nil || m.V != handshakeVersion {
		t.Fatalf("the request of a later release is not read: %v, %v", m, err)
	}
	want := "speaks controller protocol 4..5, this node 3..3: upgrade this node"
	if got := m.JoinRequest.Speaks.Refusal("node3"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// The votes of release 8dd9f1e carry no version range. Such a node must still take part in the election, and is then
// told how to upgrade.
func TestVoteWithoutVersionRangeIsRefused(t *testing.T) {
	type vote struct {
		Round, Name, FeatureSet string
		DC                      bool
	}
	type message struct {
		V    int   `codec:"v"`
		Vote *vote `codec:"vote,omitempty"`
	}
	m, err := Decode(raw(t, &message{V: 1, Vote: &vote{Round: "r", Name: "node1"}}))
	if err != nil {
		t.Fatal(err)
	}
	want := "speaks controller protocol 1..1, this node 3..3: upgrade node1; a running cluster must be upgraded through release ad9bb27"
	if got := m.Vote.Refusal(m.Vote.Name); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	// That release can also decode this release's vote.
	b, err := Encode(&Message{Vote: &Vote{Round: "r", Name: "node2", DC: true}})
	if err != nil {
		t.Fatal(err)
	}
	var old message
	if err := codec.NewDecoderBytes(b, &codec.MsgpackHandle{}).Decode(&old); err != nil {
		t.Fatalf("%v: %s", err, hex.EncodeToString(b))
	}
	if diff := cmp.Diff(message{V: 1, Vote: &vote{Round: "r", Name: "node2", DC: true}}, old); diff != "" {
		t.Error(diff)
	}
}

// This test checks how a message is prepared for members with an older protocol version. A field that a later
// version added must be removed, and a message type that a later version added must be rejected.
func TestNewFieldsAreOmittedForOlderProtocolVersions(t *testing.T) {
	type grown struct {
		Old int
		New int `since:"2"`
	}
	type message struct {
		V     int
		Grown *grown
		Added *grown `since:"2"`
	}
	layouts := layoutsOf(reflect.TypeFor[message]())
	mine := &grown{Old: 1, New: 2}
	for version, want := range map[int]grown{1: {Old: 1}, 2: {Old: 1, New: 2}} {
		m := message{Grown: mine}
		if err := stripNewerFields(reflect.ValueOf(&m).Elem(), layouts, version); err != nil || *m.Grown != want {
			t.Errorf("at version %d: %v, %v", version, m.Grown, err)
		}
		m = message{Added: mine}
		if err := stripNewerFields(reflect.ValueOf(&m).Elem(), layouts, version); errors.Is(err, ErrLater) != (version == 1) {
			t.Errorf("a new kind at version %d: %v", version, err)
		}
	}
	if mine.New != 2 {
		t.Error("the caller's message was changed")
	}
}

// Release ad9bb27 sends version 1 while any member has not announced its versions.
func TestMessageInVersionOneIsDecoded(t *testing.T) {
	if m, err := Decode(raw(t, &Message{V: 1, Shutdown: &Shutdown{To: 2}})); err != nil || m.Shutdown.To != 2 {
		t.Errorf("got %+v, %v", m, err)
	}
}

func TestEveryMessageDecodesInEveryVersion(t *testing.T) {
	for version := Oldest; version <= Newest; version++ {
		for _, m := range samples() {
			m.V = version
			b, err := Encode(m)
			if errors.Is(err, ErrLater) {
				continue
			}
			if err != nil {
				t.Fatal(err)
			}
			if got, err := Decode(b); err != nil || (got.V != version && !got.IsHandshake()) {
				t.Errorf("at version %d: %v, %v", version, got, err)
			}
		}
	}
}

func TestOnlyMemberWithoutACommonVersionIsIncompatible(t *testing.T) {
	member := messaging.MemberID{Node: 1, Client: 1}
	for said, want := range map[Speaks]bool{{}: true, {1, 2}: true, {1, 3}: false, Spoken(): false, {Newest + 1, Newest + 1}: true} {
		var s Speakers
		s.Heard(member, said) // This is ignored, because the node is not a member yet.
		s.Members([]messaging.MemberID{member})
		if s.IsIncompatible(member) || s.Version() != Oldest {
			t.Errorf("before its announcement, the member is incompatible, or the version is %d", s.Version())
		}
		s.Heard(member, said)
		if got := s.IsIncompatible(member); got != want || s.Version() < Oldest || s.Version() > Newest {
			t.Errorf("%v: incompatible: %t, want %t; version %d", said, got, want, s.Version())
		}
		if s.Members(nil); s.IsIncompatible(member) {
			t.Errorf("%v: a former member is remembered", said)
		}
	}
}
