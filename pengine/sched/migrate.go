// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// canMigrate reports whether the resource can be live-migrated.
func (r *rsc) canMigrate(current *node) bool {
	return r.Is(status.Migratable|status.Managed) && !r.Any(status.Failed|status.StartPending) &&
		current != nil && !current.Unclean && r.assigned != nil && !r.node().Unclean && !r.s.willGuestRestart(r.node())
}

// willGuestRestart reports whether the node is a running guest that will be stopped and then
// started on another host. A resource must not migrate to such a guest, because the
// resource would be lost when the guest stops.
func (s *scheduler) willGuestRestart(n *node) bool {
	if !n.IsGuest() {
		return false
	}
	l := s.of[n.Connection.Launcher]
	host := l.CurrentNode()
	return host != nil && host != l.node() && !l.Is(status.Migratable)
}

// createMigrationActions creates the actions for a live migration.
func (r *rsc) createMigrationActions(current *node) {
	start, stop := r.taskAction(taskStart, r.node(), true), r.taskAction(taskStop, current, true)
	var to *action
	if r.MigrationTarget == nil {
		to = r.taskAction(taskMigrateTo, current, true)
	}
	from := r.taskAction(taskMigrateFrom, r.node(), true)
	start.set(migratable | pseudo)
	stop.set(migratable)
	from.set(migratable)
	last := taskMigrateFrom
	if to != nil {
		to.set(migratable)
		to.needs = start.needs
		last = taskMigrateTo
	} else {
		from.needs = start.needs
	}
	orderTasks(r, taskMonitor, r, last, relOrdered)
	if to != nil {
		// If migrate_to cannot run, migrate_from must not run either. The resource is then
		// stopped and started instead of being migrated.
		orderTasks(r, taskMigrateTo, r, taskMigrateFrom, relOrdered|relUnmigratableThenBlocks|relUnrunnableFirstBlocks)
	}
	orderTasks(r, taskMigrateFrom, r, taskStop, relOrdered|relUnmigratableThenBlocks)
	orderTasks(r, taskMigrateFrom, r, taskStart, relOrdered|relUnmigratableThenBlocks|relFirstElseThen)
	for _, a := range []*action{to, from} {
		if a != nil {
			a.meta.set("migrate_source", current.Name)
			a.meta.set("migrate_target", r.node().Name)
		}
	}
	if to != nil && !r.Is(status.IsConnection) {
		to.meta.set("record-pending", "true")
	}
}

// finishConnectionMigration schedules the migrate_from for a half-migrated remote connection
// resource that is no longer assigned to the migration's target. The source node has already
// disconnected from the remote node, and the target has not connected yet. Without the
// migrate_from, no cluster node could stop the resources on the remote node.
func (r *rsc) finishConnectionMigration() {
	remote := r.s.findNode(r.ID)
	if remote == nil || !remote.RemoteTracked || len(remote.Running) == 0 || r.Is(status.Failed) || r.HandedTo.Unclean {
		return
	}
	r.migrateFrom = r.taskAction(taskMigrateFrom, r.HandedTo, false)
	r.migrateFrom.meta.set("migrate_source", r.HandedFrom.Name)
	r.migrateFrom.meta.set("migrate_target", r.HandedTo.Name)
	orderTasks(r, taskMigrateFrom, r, taskStop, relOrdered)
}

func taskOf(a *action, key string) string {
	if a != nil {
		return a.task
	}
	_, task, _, _ := graph.ParseOpKey(key)
	return task
}

// orderMigrations adds the orderings of migration actions that an ordering constraint implies.
func (s *scheduler) orderMigrations(o *ordering) {
	if o.first == nil || o.then == nil || o.first == o.then || o.first.hasAncestor(o.then) || o.then.hasAncestor(o.first) {
		return
	}
	m1, m2 := o.first.Is(status.Migratable), o.then.Is(status.Migratable)
	if !m1 && !m2 {
		return
	}
	t1, t2 := taskOf(o.firstAction, o.firstKey), taskOf(o.thenAction, o.thenKey)
	rel := relOrdered
	switch {
	case t1 == taskStart && t2 == taskStart:
		if m1 && m2 {
			orderTasks(o.first, taskMigrateFrom, o.then, taskMigrateTo, rel)
		}
		if m2 {
			if m1 {
				rel |= relIfFirstUnmigratable
			}
			orderTasks(o.first, taskStart, o.then, taskMigrateTo, rel)
		}
	case !m2:
	case t1 == taskStop && t2 == taskStop:
		if m1 {
			rel |= relIfFirstUnmigratable
		}
		orderTasks(o.first, taskStop, o.then, taskMigrateTo, rel)
		if o.then.MigrationTarget != nil {
			orderTasks(o.first, taskStop, o.then, taskMigrateFrom, rel)
		}
	case t1 == taskPromote && t2 == taskStart:
		orderTasks(o.first, taskPromote, o.then, taskMigrateTo, rel)
	case t1 == taskDemote && t2 == taskStop:
		orderTasks(o.first, taskDemote, o.then, taskMigrateTo, rel)
		if o.then.MigrationTarget != nil {
			orderTasks(o.first, taskDemote, o.then, taskMigrateFrom, rel)
		}
	}
}
