// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

import (
	"errors"
	"fmt"
	"reflect"
	"strconv"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/protocol"
)

// The versions of the messages that this release speaks.
const (
	Oldest = 1
	Newest = 3
)

// meeting is the version of the messages by which controllers find out what they
// have in common. It is for ever.
const meeting = 1

// meets reports whether the message is one of those.
func (m *Message) meets() bool {
	return m.Vote != nil || m.NewRound != nil || m.Force != nil || m.Offer != nil ||
		m.Announce != nil || m.JoinRequest != nil || m.JoinAck != nil
}

// ErrLater is a message of a kind that not all members know.
var ErrLater = errors.New("wire: not all controllers know this kind of message")

// Speaks is the range of versions that a controller speaks. The zero value, which
// is what a message of the first release says, is 1..1.
type Speaks struct {
	Min int `codec:"min,omitempty"`
	Max int `codec:"max,omitempty"`
}

// Spoken returns the range of this release.
func Spoken() Speaks { return Speaks{Oldest, Newest} }

// String shows the range as 1..2.
func (s Speaks) String() string { return s.span().String() }

func (s Speaks) span() protocol.Range {
	version := func(v int) protocol.Version { return protocol.Version(min(max(v, 1), 255)) } //nolint:gosec // it fits
	return protocol.Range{Oldest: version(s.Min), Newest: version(s.Max)}
}

// Refusal returns why a controller that speaks s has no version in common with
// this release, and which of the two has to be upgraded; it is empty where they
// have one. The text continues the node's name: "node3 " + why.
func (s Speaks) Refusal(name string) string {
	return Spoken().span().RefusalOf("controller protocol", name, s.span())
}

// Speakers are the members of the controllers' group with what each one speaks.
// The zero value has no members.
type Speakers struct {
	said    map[messaging.MemberID]Speaks
	members []messaging.MemberID
}

// Members sets the members of the group and forgets what others said.
func (s *Speakers) Members(now []messaging.MemberID) {
	said := make(map[messaging.MemberID]Speaks, len(now))
	for _, m := range now {
		if r, ok := s.said[m]; ok {
			said[m] = r
		}
	}
	s.said, s.members = said, append([]messaging.MemberID(nil), now...)
}

// Heard notes what a member said of itself in a vote or a join message.
func (s *Speakers) Heard(from messaging.MemberID, r Speaks) {
	for _, m := range s.members {
		if m == from {
			s.said[from] = r
		}
	}
}

// Version returns the highest version that all members speak. A member that has
// not said anything counts as one of the first release. Where members have no
// version in common, it is the oldest of this release: those that do not know it
// are refused when they join.
func (s *Speakers) Version() int {
	all := Spoken().span()
	for _, m := range s.members {
		all = all.And(s.said[m].span())
	}
	if !all.Valid() {
		return Oldest
	}
	return int(all.Newest)
}

// layout is what the tags since say of one kind of message.
type layout struct {
	index  int // of the field that holds the kind
	since  int
	fields []field
}

type field struct{ index, since int }

var layouts = layoutsOf(reflect.TypeFor[Message]())

func layoutsOf(message reflect.Type) []layout {
	var all []layout
	for i := range message.NumField() {
		if message.Field(i).Type.Kind() != reflect.Pointer {
			continue
		}
		l := layout{index: i, since: since(message.Field(i))}
		kind := message.Field(i).Type.Elem()
		for j := range kind.NumField() {
			if n := since(kind.Field(j)); n > 1 {
				l.fields = append(l.fields, field{j, n})
			}
		}
		all = append(all, l)
	}
	return all
}

func since(f reflect.StructField) int {
	tag, ok := f.Tag.Lookup("since")
	if !ok {
		return 1
	}
	n, err := strconv.Atoi(tag)
	if err != nil || n < 1 || n > Newest {
		panic("wire: " + f.Name + ": the tag since names no version: " + tag)
	}
	return n
}

// reduce makes a message one of a version. It replaces the kind that it changes
// and leaves the caller's as it is.
func reduce(message reflect.Value, layouts []layout, version int) error {
	for _, l := range layouts {
		kind := message.Field(l.index)
		if kind.IsNil() {
			continue
		}
		if l.since > version {
			return fmt.Errorf("%w: %s is of version %d, in use is %d", ErrLater, message.Type().Field(l.index).Name, l.since, version)
		}
		own := reflect.New(kind.Type().Elem())
		own.Elem().Set(kind.Elem())
		for _, f := range l.fields {
			if f.since > version {
				own.Elem().Field(f.index).SetZero()
			}
		}
		kind.Set(own)
	}
	return nil
}

// introduce has a message in which controllers meet say what this release speaks.
func (m *Message) introduce() {
	say := func(s *Speaks) {
		if *s == (Speaks{}) {
			*s = Spoken()
		}
	}
	switch {
	case m.Vote != nil:
		m.Vote = new(*m.Vote)
		say(&m.Vote.Speaks)
	case m.Offer != nil:
		m.Offer = new(*m.Offer)
		say(&m.Offer.Speaks)
	case m.JoinRequest != nil:
		m.JoinRequest = new(*m.JoinRequest)
		say(&m.JoinRequest.Speaks)
	case m.JoinAck != nil:
		m.JoinAck = new(*m.JoinAck)
		say(&m.JoinAck.Speaks)
	}
}
