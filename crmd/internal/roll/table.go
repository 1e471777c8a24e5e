// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/lrmd/hold"
)

// These errors say why a claim is refused.
var (
	ErrNotOpen = errors.New("the cluster has not accounted for every node yet")
	ErrAbsent  = errors.New("the node is not a member, or is leaving")
	ErrHeld    = errors.New("the resource may still be active elsewhere")
)

// A table is a pure function of the messages and claims that have been delivered in a round.
type table struct {
	round   Round
	members map[Machine]*entry
	away    Away // never lists a member
	// position is the number of claims that have been granted.
	position hold.Position
}

// An entry is what a table knows about one member.
type entry struct {
	hasReported, isReady, hasLeft bool
	// holds maps each hold to the position of its latest claim that the member's reports do not cover, or to 0.
	holds map[hold.Hold]hold.Position
}

func newTable(round Round, members []Machine) *table {
	t := &table{round: round, members: map[Machine]*entry{}, away: Away{}}
	for _, m := range members {
		t.members[m] = &entry{holds: map[hold.Hold]hold.Position{}}
	}
	return t
}

// apply adds a message to the table, and reports whether the message counts.
func (t *table) apply(from Machine, m Message) bool {
	e := t.members[from]
	if m.Round != t.round || e == nil || e.hasLeft {
		return false
	}
	switch m.Kind {
	case Report:
		e.hasReported = true
		maps.DeleteFunc(e.holds, func(_ hold.Hold, claimed hold.Position) bool { return claimed <= m.Position })
		e.add(m.Holds)
		for machine, holds := range m.Away {
			t.accountFor(machine, holds)
		}
	case Ready:
		e.isReady = e.hasReported
	case Found:
		e.add(m.Holds)
	case Release:
		for _, h := range m.Holds {
			if e.holds[h] <= m.Position {
				delete(e.holds, h)
			}
		}
	case Leave:
		e.hasLeft = true
		clear(e.holds)
		e.add(m.Holds)
	case Down:
		t.accountFor(m.Target, nil)
	default:
		return false
	}
	return true
}

func (e *entry) add(holds []hold.Hold) {
	for _, h := range holds {
		if _, ok := e.holds[h]; !ok {
			e.holds[h] = 0
		}
	}
}

// accountFor records a fact about an absent machine. A member speaks for itself.
func (t *table) accountFor(machine Machine, holds []hold.Hold) {
	if t.members[machine] == nil {
		t.away.narrow(machine, holds)
	}
}

// narrow records that a machine holds no more than the given holds, and reports whether that is news. Every fact is an
// upper bound, so two facts leave only the holds that both of them list.
func (a Away) narrow(machine Machine, holds []hold.Hold) bool {
	former, isKnown := a[machine]
	if isKnown {
		listed := map[hold.Hold]bool{}
		for _, h := range holds {
			listed[h] = true
		}
		holds = slices.DeleteFunc(slices.Clone(former), func(h hold.Hold) bool { return !listed[h] })
	}
	a[machine] = holds
	return !isKnown || len(holds) < len(former)
}

// membersWhere returns the sorted members whose entries meet a condition.
func (t *table) membersWhere(meets func(*entry) bool) []Machine {
	var list []Machine
	for machine, e := range t.members {
		if meets(e) {
			list = append(list, machine)
		}
	}
	slices.Sort(list)
	return list
}

// silent returns the members that have not reported.
func (t *table) silent() []Machine {
	return t.membersWhere(func(e *entry) bool { return !e.hasReported })
}

func (t *table) isOpen() bool {
	return len(t.membersWhere(func(e *entry) bool { return !e.isReady })) == 0
}

// check returns nil if a claim would be granted.
func (t *table) check(c Claim) error {
	switch e := t.members[c.Machine]; {
	case c.Round != t.round, !c.IgnoresAbsent && !t.isOpen(), len(t.silent()) > 0:
		return ErrNotOpen
	case e == nil || e.hasLeft:
		return ErrAbsent
	}
	others := t.membersWhere(func(e *entry) bool { return e != t.members[c.Machine] && e.competesFor(c.Hold) })
	for machine, holds := range t.away {
		if !c.IgnoresAbsent && slices.ContainsFunc(holds, func(h hold.Hold) bool { return compete(h, c.Hold) }) {
			others = append(others, machine)
		}
	}
	if len(others) >= c.Limit {
		slices.Sort(others)
		return fmt.Errorf("%w: %s is held by %v, and its limit is %d", ErrHeld, c.Hold.Resource, others, c.Limit)
	}
	return nil
}

// claim adds a claim to the table if it is granted.
func (t *table) claim(c Claim) error {
	if err := t.check(c); err != nil {
		return err
	}
	t.position++
	t.members[c.Machine].holds[c.Hold] = t.position
	return nil
}

func (e *entry) competesFor(wanted hold.Hold) bool {
	if _, ok := e.holds[wanted]; ok || !wanted.Promoted {
		return ok
	}
	for h := range e.holds {
		if compete(h, wanted) {
			return true
		}
	}
	return false
}

// compete reports whether two holds count toward the same limit. The instances db:0 and db:1 of a unique clone may
// each run once, but they share the clone's promoted-max.
func compete(a, b hold.Hold) bool {
	cloneOfA, _, _ := strings.Cut(a.Resource, ":")
	cloneOfB, _, _ := strings.Cut(b.Resource, ":")
	return a == b || a.Promoted && b.Promoted && cloneOfA == cloneOfB
}
