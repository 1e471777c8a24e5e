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
	"pgregory.net/rapid"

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
	want := "speaks controller protocol 4..5, this node 1..3: upgrade this node"
	if got := m.JoinRequest.Speaks.Refusal("node3"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// This test checks compatibility with the first release, whose votes carry no version range. Such a vote must be
// decoded as supporting only version 1.
func TestVoteWithoutVersionRangeMeansVersionOne(t *testing.T) {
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
	if got := m.Vote.Speaks.String(); got != "1..1" || m.Vote.Name != "node1" {
		t.Errorf("it speaks %s, %+v", got, m.Vote)
	}
	// The first release can also decode this release's vote.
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
			if got, err := Decode(b); err != nil || (got.V != version && !got.isHandshake()) {
				t.Errorf("at version %d: %v, %v", version, got, err)
			}
		}
	}
}

// The group uses the highest version that all members support. A member that has not announced its versions counts
// as running the first release.
func TestControllersUseHighestCommonProtocolVersion(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var s Speakers
		var members []messaging.MemberID
		said := map[messaging.MemberID]Speaks{}
		for i := range rapid.IntRange(1, 5).Draw(t, "members") {
			m := messaging.MemberID{Node: messaging.NodeID(i + 1), Client: 1}
			members = append(members, m)
			said[m] = Speaks{1, 1}
		}
		s.Members(members)
		for _, m := range members {
			if rapid.Bool().Draw(t, "speaks") {
				said[m] = Speaks{1, rapid.IntRange(1, Newest+1).Draw(t, "max")}
				s.Heard(m, said[m])
			}
		}
		gone := messaging.MemberID{Node: 99, Client: 1}
		s.Heard(gone, Speaks{1, 1}) // not a member
		want := Newest
		for _, r := range said {
			want = min(want, r.Max)
		}
		if got := s.Version(); got != want {
			t.Fatalf("the version in use is %d, want %d: %v", got, want, said)
		}
		s.Members(members[:1])
		if got, want := s.Version(), min(Newest, said[members[0]].Max); got != want {
			t.Fatalf("the version of a single member is %d, want %d", got, want)
		}
	})
}
