// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/transition/graph"
)

// OnMemberJoined handles the join of any member, including this node. If fencing is disabled, the
// member may bring resources that the DC took for stopped when it gave its earlier orders. The
// activations that still wait in an executor's queue are therefore canceled, and the DC plans them
// again. With fencing, the DC gives no such order until the absent member is known to run nothing.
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

// isOrderedByDC reports whether a transition key comes from a DC. The repetition of a lost operation
// has a key of the node's own. Canceling the repetition would hide that the first attempt may have run.
func isOrderedByDC(key string) bool {
	k, err := graph.ParseKey(key)
	return err == nil && k.TransitionID >= 0
}
