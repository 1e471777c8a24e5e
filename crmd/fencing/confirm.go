// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"slices"
	"strings"
)

// An administrator's confirmation that a node is down is true only at the moment when it is given. The DC turns
// the confirmation into a fencing result, but a DC that was paused might do so much later. Every node therefore
// records the confirmation as soon as the administrator's message arrives. The node accepts the DC's result only
// if the target cannot have returned in the meantime; see [Log.Outdate].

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

// IsLapsed reports whether e is the success of a manual confirmation that is outdated, because the target may have
// returned since the administrator confirmed that it was down.
func (l *Log) IsLapsed(e Event) bool {
	return e.Manual() && e.State == StateSuccess && !slices.Contains(l.confirmed, strings.ToLower(e.Target))
}

// Lapsed returns a copy of e that is marked as failed. It replaces the result of an outdated manual confirmation; see
// [Log.IsLapsed].
func (e Event) Lapsed() Event {
	e.State, e.Cause = StateFailed, string(Withdrawn)
	e.Why = "the cluster changed before it accepted the confirmation; confirm again if the node is still down"
	return e
}
