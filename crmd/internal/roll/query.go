// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/lrmd/hold"
)

// This file reads the table of the current round.

// Round returns the name of the current round, or "".
func (m *Member) Round() Round {
	if m.table == nil {
		return ""
	}
	return m.table.round
}

// HasAllReports reports whether every member has reported. Until then, an absent machine may only seem unaccounted for.
func (m *Member) HasAllReports() bool { return m.table != nil && m.table.silent == 0 }

// IsComplete reports whether every member has reported, and all of the given machines are accounted for.
func (m *Member) IsComplete(machines []Machine) bool {
	return m.HasAllReports() && !slices.ContainsFunc(machines, func(o Machine) bool { return !m.IsAccountedFor(o) })
}

// IsOpen reports whether all members have sent Ready.
func (m *Member) IsOpen() bool { return m.table != nil && m.table.isOpen() }

// IsAccountedFor reports whether the table has a bound for a machine.
func (m *Member) IsAccountedFor(machine Machine) bool {
	return m.table != nil && m.table.holdsOf(machine) != nil
}

// IsDown reports whether a machine is known to hold nothing, and no member speaks for it.
func (m *Member) IsDown(machine Machine) bool {
	return m.IsAccountedFor(machine) && len(m.table.holdsOf(machine)) == 0 && !m.IsPresent(machine)
}

// IsPresent reports whether a machine is a member that has not left, or a remote node for which such a member has reported.
func (m *Member) IsPresent(machine Machine) bool { return m.table != nil && m.table.isPresent(machine) }

// Holder returns the member that has attached a remote node, or "".
func (m *Member) Holder(remote Machine) Machine {
	if m.table == nil {
		return ""
	}
	return m.table.links[remote].holder
}

// Holds returns the most that a machine can hold, if it is accounted for.
func (m *Member) Holds(machine Machine) []hold.Hold {
	if m.table == nil {
		return nil
	}
	return m.table.holdsOf(machine).list()
}

// Has reports whether the table lists a hold for a machine.
func (m *Member) Has(machine Machine, h hold.Hold) bool {
	return m.table != nil && m.table.holdsOf(machine).has(h)
}

// IsHeld reports whether the table lists a resource for any machine.
func (m *Member) IsHeld(resource string) bool {
	return m.table != nil && len(m.table.holders(hold.Hold{Resource: resource}, false)) > 0
}

// Machines returns the sorted members, and the other machines that are accounted for.
func (m *Member) Machines() []Machine {
	if m.table == nil {
		return nil
	}
	return slices.Sorted(slices.Values(slices.AppendSeq(slices.Collect(maps.Keys(m.table.members)), maps.Keys(m.table.away))))
}

// HoldsAnything reports whether the executor of this member's own node can hold any resource.
func (m *Member) HoldsAnything() bool {
	own := m.accounts[m.self]
	return len(own.held)+len(own.permits) > 0
}
