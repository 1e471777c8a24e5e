// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/transition/graph"
)

// OnMemberJoined handles the join of any member, including this node. If fencing is disabled, it cancels the
// starts, promotions and migrations that are still queued in an executor, and the DC plans those actions again.
// The actions are canceled because the new member might be running resources that the DC assumed to be stopped. If
// fencing is enabled, the DC never assumes that the resources of an absent node are stopped, so nothing is
// canceled.
func (l *Node) OnMemberJoined() {
	if l.Root == nil || l.Options.Bool("stonith-enabled") {
		return
	}
	l.cancelQueuedActivations()
	for _, name := range slices.Sorted(maps.Keys(l.remotes)) {
		if r := l.remotes[name]; !r.leaving {
			r.cancelQueuedActivations()
		}
	}
}

// cancelQueuedActivations cancels the starts, promotions and migrations that have not begun. The
// executor ignores the request if the agent is already running. A migrate_from is not canceled,
// because the resource has left its source by then.
func (l *machine) cancelQueuedActivations() {
	for _, key := range slices.Sorted(maps.Keys(l.unfinishedOps)) {
		op := l.unfinishedOps[key]
		if slices.Contains([]string{"start", "promote", "migrate_to"}, op.Action) && isOrderedByDC(key) {
			l.cancelOp(op.Resource, op.Action, 0, func(error, int) {})
		}
	}
}

// isOrderedByDC reports whether a transition key was assigned by a DC. A node generates its own key when it
// repeats an operation whose result was lost. Callers must not cancel a repeated operation. A canceled operation
// is treated as if it had never run, but the first attempt might have run.
func isOrderedByDC(key string) bool {
	k, err := graph.ParseKey(key)
	return err == nil && k.TransitionID >= 0
}
