// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/protocol"
)

// The range of protocol versions that this release supports.
const (
	Oldest = 4
	Newest = 4
)

// handshakeVersion is the version of the messages with which controllers negotiate a version. It never changes.
const handshakeVersion = 1

// IsHandshake reports whether the message is exchanged before a version is agreed.
func (m *Message) IsHandshake() bool {
	return m.Vote != nil || m.NewRound != nil || m.Force != nil || m.Offer != nil ||
		m.Announce != nil || m.JoinRequest != nil || m.JoinAck != nil
}

// ErrLater is the error for a message type that some members of the group do not support.
var ErrLater = errors.New("wire: some controllers do not support this message type")

// Speaks is the range of protocol versions that a controller supports. The zero value means version 1 only.
//
// Release ad9bb27 has other keys for its range, so each side reads the other's as zero. That is intended: ad9bb27 expects
// an answer from any peer with a later version before it disarms its watchdog, and would reset a node that is being upgraded.
type Speaks struct {
	Min int `codec:"oldest,omitempty"`
	Max int `codec:"newest,omitempty"`
}

// Spoken returns the range of versions that this release supports.
func Spoken() Speaks { return Speaks{Oldest, Newest} }

// String formats the range like "1..2".
func (s Speaks) String() string { return s.span().String() }

func (s Speaks) span() protocol.Range {
	version := func(v int) protocol.Version { return protocol.Version(min(max(v, 1), 255)) } //nolint:gosec // it fits
	return protocol.Range{Oldest: version(s.Min), Newest: version(s.Max)}
}

// Refusal checks whether this release has a protocol version in common with the named node, which supports the
// range s. If there is a common version, Refusal returns "". Otherwise it returns a message that says which node
// to upgrade. The message begins with a verb, so the caller has to put the node's name in front.
func (s Speaks) Refusal(name string) string {
	return Spoken().span().RefusalOf("controller protocol", name, s.span())
}

// Speakers tracks which protocol versions each member of the controllers' group supports. The zero value has no
// members.
type Speakers struct {
	said    map[messaging.MemberID]Speaks
	members []messaging.MemberID
	// older holds the nodes whose latest controller supports only versions below [Oldest]. An entry outlasts the membership.
	older map[messaging.NodeID]bool
}

// Members sets the members of the group and forgets the versions of former members.
func (s *Speakers) Members(now []messaging.MemberID) {
	said := make(map[messaging.MemberID]Speaks, len(now))
	for _, m := range now {
		if r, ok := s.said[m]; ok {
			said[m] = r
		}
	}
	s.said, s.members = said, append([]messaging.MemberID(nil), now...)
}

// Heard records the versions that a member announced in a vote or a join message.
func (s *Speakers) Heard(from messaging.MemberID, r Speaks) {
	if slices.Contains(s.members, from) {
		s.said[from] = r
		s.SetOlder(from.Node, r.Max < Oldest)
	}
}

// SetOlder records whether a node has a release that is too old to work with this one.
func (s *Speakers) SetOlder(id messaging.NodeID, isOlder bool) {
	switch {
	case !isOlder:
		delete(s.older, id)
	case s.older == nil:
		s.older = map[messaging.NodeID]bool{id: true}
	default:
		s.older[id] = true
	}
}

// Older returns the sorted nodes that have such a release, including those that have left the group.
func (s *Speakers) Older() []messaging.NodeID { return slices.Sorted(maps.Keys(s.older)) }

// IsIncompatible reports whether a member has announced that it supports none of this release's versions.
func (s *Speakers) IsIncompatible(m messaging.MemberID) bool {
	r, heard := s.said[m]
	return heard && !Spoken().span().And(r.span()).Valid()
}

// Version returns the highest version that all members support. The result is [Oldest] if a member has not announced
// its versions yet, or if there is no common version.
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

// A layout holds the "since" tags of one message type and its fields.
type layout struct {
	index  int // the index of the type's field in Message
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
		panic("wire: " + f.Name + ": the struct tag 'since' is not a valid version: " + tag)
	}
	return n
}

// stripNewerFields removes the fields that the given version lacks. It works on a copy of the
// payload, so that the caller's message is unchanged.
func stripNewerFields(message reflect.Value, layouts []layout, version int) error {
	for _, l := range layouts {
		kind := message.Field(l.index)
		if kind.IsNil() {
			continue
		}
		if l.since > version {
			return fmt.Errorf("%w: message %s needs protocol version %d, but the controllers use version %d", ErrLater,
				message.Type().Field(l.index).Name, l.since, version)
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

// addVersionRange adds the versions that this release supports to a vote or a join message, and the [Outvote] to a vote.
func (m *Message) addVersionRange() {
	say := func(s *Speaks) {
		if *s == (Speaks{}) {
			*s = Spoken()
		}
	}
	switch {
	case m.Vote != nil:
		m.Vote = new(*m.Vote)
		say(&m.Vote.Speaks)
		m.Vote.Outvote = Outvote{IsDC: true, Rank: "-1"}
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
