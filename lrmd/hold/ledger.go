// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hold

import (
	"maps"
	"slices"
)

// A Ledger tracks the holds of one executor. It relies on the operations of a resource running one at a time. The zero
// value is empty and ready for use.
type Ledger struct{ records map[string]*record }

// A record has the holds of one resource. The resource's holds are the union of settled and pending.
type record struct {
	settled []Hold
	// pending has the holds of the activations that are queued or running, by call ID. No result can end them.
	pending map[int][]Hold
	// wasPinned is set if a pin has existed since the latest operation began.
	wasPinned bool
}

func (r *record) isPinned() bool {
	return slices.ContainsFunc(r.settled, func(h Hold) bool { return h.Role == Incoming })
}

func (r *record) add(holds ...Hold) { r.settled = sorted(append(r.settled, holds...)) }

func (r *record) remove(roles ...Role) {
	r.settled = slices.DeleteFunc(r.settled, func(h Hold) bool { return slices.Contains(roles, h.Role) })
}

func sorted(holds []Hold) []Hold {
	slices.SortFunc(holds, Compare)
	return slices.Compact(holds)
}

// edit calls change with the record of a resource, and keeps the record only if it has holds.
func (l *Ledger) edit(resource string, change func(*record)) {
	r := l.records[resource]
	if r == nil {
		r = &record{}
	}
	change(r)
	switch {
	case len(r.settled)+len(r.pending) == 0:
		delete(l.records, resource)
	case l.records == nil:
		l.records = map[string]*record{resource: r}
	default:
		l.records[resource] = r
	}
}

// Of returns the sorted holds of a resource.
func (l *Ledger) Of(resource string) []Hold {
	r := l.records[resource]
	if r == nil {
		return nil
	}
	holds := slices.Clone(r.settled)
	for _, adds := range r.pending {
		holds = append(holds, adds...)
	}
	return sorted(holds)
}

// All returns the sorted holds of all resources.
func (l *Ledger) All() []Hold {
	var holds []Hold
	for _, resource := range slices.Sorted(maps.Keys(l.records)) {
		holds = append(holds, l.Of(resource)...)
	}
	return holds
}

// Has reports whether the ledger contains h.
func (l *Ledger) Has(h Hold) bool { return slices.Contains(l.Of(h.Resource), h) }

// Add records holds that an operation has found, or that an earlier executor had.
func (l *Ledger) Add(holds ...Hold) {
	for _, h := range holds {
		l.edit(h.Resource, func(r *record) { r.add(h) })
	}
}

// Queue records the holds of an activation that has been accepted.
func (l *Ledger) Queue(resource string, call int, holds []Hold) {
	if len(holds) == 0 {
		return
	}
	l.edit(resource, func(r *record) {
		if r.pending == nil {
			r.pending = map[int][]Hold{}
		}
		r.pending[call] = holds
	})
}

// Withdraw gives up the holds of an activation that will never run.
func (l *Ledger) Withdraw(resource string, call int) {
	l.edit(resource, func(r *record) { delete(r.pending, call) })
}

// Begin records that an operation of the resource begins.
func (l *Ledger) Begin(resource string) {
	l.edit(resource, func(r *record) { r.wasPinned = r.isPinned() })
}

// Settle records that an operation has run. The holds of an activation remain, whatever its result.
func (l *Ledger) Settle(resource string, call int) {
	l.edit(resource, func(r *record) {
		r.add(r.pending[call]...)
		delete(r.pending, call)
	})
}

// Refute records that the latest operation has shown the resource not to have the given roles. That proves nothing if the
// resource may have arrived since the operation began.
func (l *Ledger) Refute(resource string, roles ...Role) {
	l.edit(resource, func(r *record) {
		if !r.wasPinned && !r.isPinned() {
			r.remove(roles...)
		}
	})
}

// EndMigration records that no process of an earlier migrate_to is left.
func (l *Ledger) EndMigration(resource string) {
	l.edit(resource, func(r *record) { r.remove(Outgoing) })
}

// Disown ends the holds of a resource that an administrator has given up, unless a migration may still bring it here.
func (l *Ledger) Disown(resource string) {
	l.edit(resource, func(r *record) {
		if !r.isPinned() {
			r.remove(Active, Promoted)
		}
	})
}

// Pin expects a live migration from the named node. An empty name removes all pins of the resource.
func (l *Ledger) Pin(resource, source string) {
	l.edit(resource, func(r *record) {
		r.wasPinned = r.wasPinned || r.isPinned()
		if source == "" {
			r.remove(Incoming)
		}
		r.add(OfPin(resource, source)...)
	})
}

// OfPin returns the holds that [Ledger.Pin] adds.
func OfPin(resource, source string) []Hold {
	if source == "" {
		return nil
	}
	return []Hold{{Resource: resource}, {Resource: resource, Role: Incoming, Peer: source}}
}
