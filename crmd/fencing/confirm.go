// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"slices"
	"strings"
)

// An administrator can confirm that a node is down, but the confirmation becomes outdated if that node returns.
// The DC converts the confirmation into a fencing result, and a DC that was paused might send this result much
// later. Every controller therefore records the confirmation as soon as the administrator's message arrives. A
// controller accepts the DC's result only if the target cannot have returned in the meantime; see [Log.Outdate].

// NoteConfirmation records that an administrator has just confirmed that a node is down.
func (l *Log) NoteConfirmation(target string) {
	l.dropConfirmations(target)
	l.confirmed = append(l.confirmed, strings.ToLower(target))
	l.confirmed = slices.Delete(l.confirmed, 0, max(len(l.confirmed)-MaxHistory, 0))
}

// dropConfirmations forgets the confirmation for a target. An empty target means all nodes.
func (l *Log) dropConfirmations(target string) {
	l.confirmed = slices.DeleteFunc(l.confirmed, func(name string) bool { return target == "" || strings.EqualFold(name, target) })
}

// IsLapsed reports whether the event e is a successful manual confirmation that has become outdated. A
// confirmation is outdated if the target might have returned after the administrator confirmed that the target was
// down.
func (l *Log) IsLapsed(e Event) bool {
	return e.Manual() && e.State == StateSuccess && !slices.Contains(l.confirmed, strings.ToLower(e.Target))
}

// Lapsed returns a copy of e that is marked as failed. It replaces the result of an outdated manual confirmation; see
// [Log.IsLapsed].
func (e Event) Lapsed() Event {
	e.State, e.Cause = StateFailed, string(Withdrawn)
	e.Why = "the cluster's state changed before the confirmation was accepted; confirm again if the node is still down"
	return e
}
