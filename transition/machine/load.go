// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package machine

import (
	"github.com/quorate/quorate/transition"
	"github.com/quorate/quorate/transition/graph"
)

// nodeLoad counts the actions in flight on each node and enforces the per-node limits.
type nodeLoad struct {
	nodeLimit, migrationLimit int
	limits                    map[string]int // per-node overrides of nodeLimit
	jobs, migrations          map[string]int // by node name
	recurring                 map[string]int // the jobs for which [isRecurring] is true, by node name
	connecting                int            // number of remote connections that are starting
}

func newLoad(opts transition.Options) nodeLoad {
	return nodeLoad{
		nodeLimit: opts.NodeLimit, limits: opts.NodeLimits, migrationLimit: opts.MigrationLimit,
		jobs: map[string]int{}, migrations: map[string]int{}, recurring: map[string]int{},
	}
}

// isLimited reports whether an action has to wait for a free slot. That applies to all resource actions except the stop
// that fences a guest. A fencing that waited would delay recovery, and could lose a race that this node should win.
func isLimited(a *graph.Action) bool { return a.Kind == graph.RscOp && !a.FencesGuest() }

// canStart reports whether a resource action can start without exceeding a node's limits. A migration counts against
// the limits of both its source node and its target node.
func (l *nodeLoad) canStart(a *graph.Action) bool {
	migration := isMigration(a)
	for _, n := range nodesOf(a) {
		limit, own := l.limits[n]
		if !own {
			limit = l.nodeLimit
		}
		jobs := l.jobs[n]
		if !isRecurring(a) {
			jobs -= l.recurring[n]
		}
		if limit > 0 && jobs >= limit {
			return false
		}
		if migration && l.migrationLimit >= 0 && l.migrations[n] >= max(l.migrationLimit, 1) {
			return false
		}
	}
	return true
}

func (l *nodeLoad) add(a *graph.Action)    { l.count(a, 1) }
func (l *nodeLoad) remove(a *graph.Action) { l.count(a, -1) }

func (l *nodeLoad) count(a *graph.Action, by int) {
	if a.Kind != graph.RscOp {
		return
	}
	if a.OfConnection() && a.Operation == "start" {
		l.connecting += by
	}
	migration := isMigration(a)
	for _, n := range nodesOf(a) {
		l.jobs[n] += by
		if isRecurring(a) {
			l.recurring[n] += by
		}
		if migration {
			l.migrations[n] += by
		}
	}
}

// isRecurring reports whether an action is the first run of a recurring operation. Such actions do not keep others from
// starting, because monitors that hang would hold up a recovery.
func isRecurring(a *graph.Action) bool {
	interval := a.Attr("CRM_meta_interval")
	return interval != "" && interval != "0" && a.Operation != "cancel"
}

func isMigration(a *graph.Action) bool {
	return a.Operation == "migrate_to" || a.Operation == "migrate_from"
}

// nodesOf returns the nodes whose concurrency limits apply to an action. An action on a remote node
// counts against that node, and not against the cluster node that hosts its connection. Actions of the
// connection resource itself count against no node.
func nodesOf(a *graph.Action) []string {
	if a.OfConnection() {
		return nil
	}
	node := a.OnNode
	if !isMigration(a) {
		return []string{node}
	}
	source, target := a.Attr("CRM_meta_migrate_source"), a.Attr("CRM_meta_migrate_target")
	if source == "" || target == "" || source == target {
		return []string{node}
	}
	return []string{source, target}
}
