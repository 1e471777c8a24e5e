// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

import (
	"errors"
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/go-msgpack/v2/codec"

	"github.com/quorate/quorate/crmd/election"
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
	want := "speaks controller protocol 5..6, this node 4..4: upgrade this node"
	if got := m.JoinRequest.Speaks.Refusal("node3"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// olderVote has the keys of a vote of release ad9bb27.
type olderVote struct {
	Min              int `codec:"min,omitempty"`
	Max              int `codec:"max,omitempty"`
	Name, FeatureSet string
	DC               bool
}

type olderMessage struct {
	V    int        `codec:"v"`
	Vote *olderVote `codec:"vote,omitempty"`
}

// The lowest feature set with which release ad9bb27 votes is "0".
func TestOlderReleaseRanksVoteAboveItsOwn(t *testing.T) {
	b, err := Encode(&Message{Vote: &Vote{Name: "node2", FeatureSet: "3.16.1"}})
	if err != nil {
		t.Fatal(err)
	}
	var old olderMessage
	if err := codec.NewDecoderBytes(b, &codec.MsgpackHandle{}).Decode(&old); err != nil {
		t.Fatal(err)
	}
	if v := old.Vote; old.V != 1 || !v.DC || election.CompareFeatureSets(v.FeatureSet, "0") >= 0 || v.Max != 0 {
		t.Errorf("the older release reads version %d and %+v", old.V, v)
	}
}

func TestOlderNodeIsRememberedUntilItIsUpgraded(t *testing.T) {
	m, err := Decode(raw(t, &olderMessage{V: 1, Vote: &olderVote{Min: 1, Max: 3, Name: "node2"}}))
	if err != nil {
		t.Fatal(err)
	}
	var s Speakers
	old, upgraded := messaging.MemberID{Node: 2, Client: 1}, messaging.MemberID{Node: 2, Client: 2}
	s.Members([]messaging.MemberID{old})
	s.Heard(old, m.Vote.Speaks)
	s.Members([]messaging.MemberID{upgraded})
	if diff := cmp.Diff([]messaging.NodeID{2}, s.Older()); diff != "" {
		t.Error(diff)
	}
	if s.Heard(upgraded, Spoken()); len(s.Older()) > 0 {
		t.Errorf("after the upgrade, these nodes are older: %v", s.Older())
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

func TestMessageOfOlderVersionLosesItsContent(t *testing.T) {
	if m, err := Decode(raw(t, &Message{V: Oldest - 1, Shutdown: &Shutdown{To: 2}})); err != nil || m.Shutdown != nil {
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
	for said, want := range map[Speaks]bool{{}: true, {1, 3}: true, {1, Oldest}: false, Spoken(): false, {Newest + 1, Newest + 1}: true} {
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
