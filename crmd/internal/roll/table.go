// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll

import (
	"slices"

	"github.com/quorate/quorate/lrmd/hold"
)

// A table is a pure function of the messages and claims that have been delivered in a round.
type table struct {
	round   Round
	members map[Machine]*entry
	away    bounds // never lists a member
	links   map[Machine]link
	// position counts the granted claims and the attachments.
	position hold.Position
	// silent and unready count the members that have not sent Report and Ready.
	silent, unready int
}

// An entry is what a table knows about one member.
type entry struct {
	hasReported, isReady, hasLeft bool
	holds                         holds
	stored                        hold.Position
}

// A link says which member speaks for a remote node.
type link struct {
	holder      Machine
	hasReported bool
	attachedAt  hold.Position
	usedAt      hold.Position // the latest attachment or claim
}

func newTable(round Round, members []Machine) *table {
	t := &table{round: round, members: map[Machine]*entry{}, away: bounds{}, links: map[Machine]link{}}
	for _, m := range members {
		t.members[m] = &entry{holds: holds{}}
	}
	t.silent, t.unready = len(t.members), len(t.members)
	return t
}

func (t *table) isOpen() bool { return t.unready == 0 }

// apply adds a message to the table, and reports whether the message is valid.
func (t *table) apply(from Machine, m Message) bool {
	e := t.members[from]
	switch {
	case m.Round != t.round && m.Kind != Leave, e == nil, e.hasLeft:
		return false
	case m.Machine.isRemote():
		// Before the round is open, a node that is about to be fenced may still be activating resources on a remote node.
		return t.isOpen() && t.applyToRemote(from, m)
	case m.Kind != Leave && e.hasReported == (m.Kind == Report):
		// A member begins each round with one report. Whatever precedes it was meant for an earlier round of the same name.
		return false
	}
	switch m.Kind {
	case Report:
		e.hasReported, e.holds, t.silent = true, holdsOf(m.Holds), t.silent-1
		for machine, list := range m.Away {
			t.accountFor(machine, list)
		}
	case Ready:
		if !e.isReady {
			e.isReady, t.unready = true, t.unready-1
		}
	case Found:
		e.holds.add(m.Holds)
	case Release:
		e.holds.release(m.Holds, m.Position)
	case Leave:
		e.hasLeft, e.holds = true, holdsOf(m.Holds)
	case Down:
		return t.accountFor(m.Machine, nil)
	case Stored:
		e.stored = m.Position
	case Restart:
	default:
		return false
	}
	return true
}

// accountFor records a fact about a machine unless it is a member, which speaks for itself.
func (t *table) accountFor(machine Machine, list []hold.Hold) bool {
	if t.members[machine] != nil {
		return false
	}
	t.away.narrow(machine, list)
	return true
}

// applyToRemote adds a message about a remote node. Its holder seals the executor only after Attach has been delivered, so
// the report covers all earlier claims.
func (t *table) applyToRemote(from Machine, m Message) bool {
	l := t.links[m.Machine]
	switch {
	case m.Kind == Attach:
		t.position++
		l = link{holder: from, attachedAt: t.position, usedAt: t.position}
	case m.Kind == Down && l.usedAt <= m.Position:
		l, t.away[m.Machine] = link{usedAt: l.usedAt}, holds{}
	case from != l.holder:
		return false
	case m.Kind == Report && m.Position == l.attachedAt && !l.hasReported:
		l.hasReported, t.away[m.Machine] = true, holdsOf(m.Holds)
	case m.Kind == Found && l.hasReported:
		t.away[m.Machine].add(m.Holds)
	case m.Kind == Release && l.hasReported:
		t.away[m.Machine].release(m.Holds, m.Position)
	default:
		return false
	}
	t.links[m.Machine] = l
	return true
}

// holdsOf returns the most that a machine can hold, or nil if it is not accounted for.
func (t *table) holdsOf(machine Machine) holds {
	if e := t.members[machine]; e != nil && (e.hasReported || e.hasLeft) {
		return e.holds
	}
	return t.away[machine]
}

// speakerFor returns the member that has attached a remote node and reported for it, and otherwise the machine itself.
func (t *table) speakerFor(machine Machine) Machine {
	if l := t.links[machine]; l.hasReported {
		return l.holder
	}
	return machine
}

// isPresent reports whether a member can run operations on a machine.
func (t *table) isPresent(machine Machine) bool {
	e := t.members[t.speakerFor(machine)]
	return e != nil && !e.hasLeft
}

// holders returns the sorted machines that count toward the limit of a hold.
func (t *table) holders(h hold.Hold, ignoresAbsent bool) (list []Machine) {
	for machine, e := range t.members {
		if e.holds.competesFor(h) {
			list = append(list, machine)
		}
	}
	for machine, s := range t.away {
		if !ignoresAbsent && s.competesFor(h) {
			list = append(list, machine)
		}
	}
	slices.Sort(list)
	return list
}

// check returns nil if the table has room for a claim.
func (t *table) check(c Claim) error {
	promoted := hold.Hold{Resource: c.Hold.Resource, Role: hold.Promoted}
	switch {
	case c.Round != t.round, !c.IgnoresAbsent && !t.isOpen(), t.silent > 0:
		return ErrNotOpen
	case !t.isPresent(c.Machine), c.Hold.Role == hold.Outgoing && !t.isPresent(c.Peer):
		return ErrAbsent
	case c.Peer != "" && (t.holdsOf(c.Machine).has(promoted) || t.holdsOf(c.Peer).has(promoted)):
		return ErrPromoted // The resource would arrive in a role that the pin does not cover.
	}
	others := slices.DeleteFunc(t.holders(c.Hold, c.IgnoresAbsent), func(m Machine) bool { return m == c.Machine || m == c.Peer })
	if len(others) >= c.Limit {
		return &HeldError{By: others}
	}
	return nil
}

// claim adds a claim to the table if it is granted.
func (t *table) claim(from Machine, c Claim) error {
	if err := t.check(c); err != nil {
		return err
	}
	// Only the sender knows that its claim is under way, so any other member that speaks for the target may have unpinned it.
	if c.Hold.Role == hold.Outgoing && (from != t.speakerFor(c.Peer) || !t.holdsOf(c.Peer).has(hold.Hold{Resource: c.Hold.Resource})) {
		return ErrUnpinned
	}
	t.position++
	t.holdsOf(c.Machine)[c.Hold] = t.position
	for _, remote := range c.remotes() {
		l := t.links[remote]
		l.usedAt = t.position
		t.links[remote] = l
	}
	return nil
}

// remotes returns the remote nodes on which a claim can make its resource active.
func (c Claim) remotes() []Machine {
	list := []Machine{c.Machine}
	if c.Hold.Role == hold.Outgoing {
		list = append(list, c.Peer)
	}
	return slices.DeleteFunc(list, func(m Machine) bool { return !m.isRemote() })
}

// isStored reports whether all members have saved the claims up to a position.
func (t *table) isStored(p hold.Position) bool {
	for _, e := range t.members {
		if e.stored < p {
			return false
		}
	}
	return true
}
