// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// canMigrate reports whether the resource can be live-migrated.
func (r *rsc) canMigrate(current *node) bool {
	if r.Is(status.IsConnection) && current == r.HandedTo {
		// The connection was migrating to its current node when the source node was lost, so that migration never
		// finished.
		return false
	}
	if r.Role == status.RolePromoted && r.s.c.IsRunByQuorate() {
		// A promoted instance must not migrate. It would still be promoted on the target, but the history entries of a
		// migration do not record a role.
		return false
	}
	if r.Is(status.Migratable) && r.isInClonedGroup() && r.s.c.IsRunByQuorate() {
		// An interrupted migration would split one instance of the cloned group across two nodes, and the order of
		// the group's members could not be enforced.
		r.s.c.Warnings = appendNew(r.s.c.Warnings, "ignoring allow-migrate for "+r.XMLID()+
			", because the members of a cloned group cannot be live-migrated")
		return false
	}
	if !r.Is(status.Migratable|status.Managed) || r.Any(status.Failed|status.StartPending) || current == nil || r.assigned == nil {
		return false
	}
	if r.mayBeCutOffOn(current) {
		// Fencing may have cut the current node off from its disks, so the running resource may have outdated state.
		// After a migration, the resource could write that state to the disks from the target node.
		return false
	}
	return !current.Unclean && !r.node().Unclean && !r.s.willGuestRestart(r.node()) && !r.replacesOtherInstance() &&
		!slices.Contains(r.s.noMigration, r.ID)
}

// replacesOtherInstance reports whether an instance of an anonymous clone is assigned to a
// node on which another instance is still active. Such an instance must not migrate, because
// it could arrive before the other instance has left.
func (r *rsc) replacesOtherInstance() bool {
	return r.s.c.IsRunByQuorate() && r.top().isAnonymousClone() && slices.ContainsFunc(r.top().primitives(), func(other *rsc) bool {
		return other != r && other.XMLID() == r.XMLID() && other.activeOn(r.node())
	})
}

// isInClonedGroup reports whether a primitive is a member of a cloned group that has more than one member.
func (r *rsc) isInClonedGroup() bool {
	return r.parent.isVariant(status.Group) && len(r.parent.children) > 1 && r.parent.parent != nil
}

// forbidOutdatedMigrations finds the resources that need a restart because their agent or parameters have changed. It
// forbids the live migration of those resources. After a migration, the resource would still run with the old
// parameters, but the target's history would show the new parameters. The change would thus never take effect. Remote
// connections are exempt, because migrating a connection opens a new connection.
func (s *scheduler) forbidOutdatedMigrations() {
	for _, top := range s.rscs {
		for _, r := range top.primitives() {
			if r.Is(status.Migratable) && !r.Is(status.IsConnection) && s.c.IsRunByQuorate() &&
				r.needsRestartOn(cmp.Or(r.MigrationSource, r.soleActiveNode())) {
				r.Clear(status.Migratable)
			}
		}
	}
}

// needsRestartOn reports whether a configuration change requires a restart of the resource on node n. It compares
// the current definition with the one that was in effect when the resource became active on n. A restart is
// required if the agent has changed, or if a changed parameter cannot be applied by a reload. If n is nil, the
// result is false.
func (r *rsc) needsRestartOn(n *node) bool {
	if n == nil {
		return false
	}
	c := r.s.c
	history := c.History(n.Name, cmp.Or(r.HistoryID, r.ID))
	if history != nil && r.hasOtherAgent(history) {
		return true
	}
	ops, start, stop := status.SortedHistory(history)
	if start <= stop || status.HistoryInterval(ops[start]) > 0 {
		return false
	}
	op := ops[start]
	for _, later := range ops[start:] {
		// The resource may have started again since, and a later operation may have overwritten that start's history
		// entry. If so, use the start's parameters, which the later entry preserves.
		op = cmp.Or(status.StartedWith(later), op)
	}
	d := c.CompareDigest(r.Resource, op, n)
	if secure, has := document.Lookup(op, "op-secure-digest"); c.Sanitized && has && d.Same(secure, d.Secure) {
		return false
	}
	_, reloads := c.RestartDigest(op)
	return d.Result == status.DigestRestart || d.Result == status.DigestChanged && !reloads
}

// impossibleMigrations returns the IDs of the resources whose live migration is stuck in the finished
// graph: the graph neither completes the migration nor replaces it with a stop and a start. There are
// four cases:
//   - A prerequisite has been lost and starts again, which requires a restart of the resource.
//   - A prerequisite restarts while the migration is half finished.
//   - The orderings have canceled a half-finished migration. The graph then lacks the stop on the
//     target.
//   - The migration is part of an ordering cycle. For example, it waits for a prerequisite to restart,
//     but the prerequisite cannot stop until the resource has left.
//
// Pacemaker uses such graphs as they are. For compatibility, the result is empty for a CIB that comes
// from Pacemaker.
func (s *scheduler) impossibleMigrations() []string {
	var ids []string
	for _, a := range s.actions {
		if a.task != taskMigrateFrom || a.node == nil || !a.rsc.canMigrate(a.rsc.CurrentNode()) || !s.c.IsRunByQuorate() {
			continue
		}
		s.walk++
		isInterrupted := a.rsc.MigrationTarget != nil && (!a.is(inGraph) || a.rsc.losesPrerequisiteOn(a.node))
		if isInterrupted || a.is(inGraph) && a.hidesRestart() || s.hasGraphInput(a, a) {
			ids = append(ids, a.rsc.ID)
		}
	}
	return ids
}

// losesPrerequisiteOn reports whether the resource would lose a prerequisite if it ran on node n,
// because a clone or bundle that it depends on restarts.
func (r *rsc) losesPrerequisiteOn(n *node) bool {
	for _, start := range r.findTask(taskStart, nil, false) {
		if slices.ContainsFunc(start.before, func(in *orderingEdge) bool {
			return in.rel.is(relFirstImpliesThen) && (in.action.restoresRoleFor(start) || in.action.restartsInReplicaFor(start, n))
		}) {
			return true
		}
	}
	return r.parent != nil && r.parent.losesPrerequisiteOn(n)
}

// hasGraphInput reports whether the first action waits for the second in the finished graph, directly or indirectly.
// The caller has to increment s.walk first.
func (s *scheduler) hasGraphInput(a, input *action) bool {
	if a.walk == s.walk || !a.is(inGraph) {
		return false
	}
	a.walk = s.walk
	return slices.ContainsFunc(a.before, func(in *orderingEdge) bool {
		return in.graph && (in.action == input || s.hasGraphInput(in.action, input))
	})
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
		if r.s.c.IsRunByQuorate() && !r.Is(status.IsConnection) {
			// Make the migration wait until the target has been unfenced. It is not enough that the start waits,
			// because the start of a migrating resource is only a pseudo action.
			r.orderAfterUnfencing(r.node(), to, relOrdered)
		}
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

// stopSourceBeforeTarget makes a resource stop on the source of a failed migration before it
// stops on the target. Until the resource has stopped on the source, an external service such
// as a hypervisor could still complete the migration.
//
// If the source node is lost, the ordering is normally unnecessary. The DC probes the target
// after fencing the source, and so detects a migration that completed late. However, the DC
// cannot probe a remote node that is shutting down. On such a target, the stop waits until the
// source has been fenced.
func (r *rsc) stopSourceBeforeTarget() {
	source, target := r.FailedSource, r.FailedTarget
	if source == nil || target == nil || r.Is(status.IsConnection) || !r.s.c.IsRunByQuorate() {
		return
	}
	if source.Unclean && (!target.IsRemote() || !target.Shutdown) {
		return
	}
	order(r.latestAction("", taskStop, source), r.latestAction("", taskStop, target), relOrdered)
}

// finishConnectionMigration handles a half-migrated remote connection that is no longer assigned to the migration's
// target. It schedules the migrate_from anyway. The source node has already disconnected from the remote node, and the
// target has not connected yet. Without the migrate_from, no cluster node could probe or stop the resources on the
// remote node.
func (r *rsc) finishConnectionMigration() {
	remote := r.s.findNode(r.ID)
	if remote == nil || r.Is(status.Failed) || r.HandedTo.Unclean {
		return
	}
	isHealthyGuest := remote.IsGuest() && remote.Online && !remote.RemoteReset && r.s.c.IsRunByQuorate()
	if !remote.RemoteTracked && !isHealthyGuest {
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

// orderMigrations extends an ordering constraint to the migration actions of the constraint's resources.
func (s *scheduler) orderMigrations(o *ordering) {
	if o.first == nil || o.then == nil || o.first == o.then || o.first.hasAncestor(o.then) || o.then.hasAncestor(o.first) {
		return
	}
	if !o.first.hasFlagInTree(status.Migratable) && !o.then.hasFlagInTree(status.Migratable) {
		return
	}
	t1, t2 := taskOf(o.firstAction, o.firstKey), taskOf(o.thenAction, o.thenKey)
	switch {
	case t2 == taskStart && o.appliesToMembersOf(o.then):
		for _, m := range o.then.primitives() {
			orderMigrationsOf(o.first, t1, m, t2)
		}
	case t1 == taskStop && o.appliesToMembersOf(o.first):
		for _, m := range o.first.primitives() {
			if m.MigrationTarget != nil {
				// The migration of m, a group member or clone instance, has already begun and cannot be delayed.
				// Instead of ordering the migration, apply the original ordering directly to m. The scheduler can then
				// cancel the migration if the prerequisite stops.
				orderTasks(m, t1, o.then, t2, o.rel)
			} else {
				orderMigrationsOf(m, t1, o.then, t2)
			}
		}
	default:
		orderMigrationsOf(o.first, t1, o.then, t2)
	}
}

// appliesToMembersOf reports whether the ordering must also cover the live migrations of r's group
// members or clone instances. Pacemaker misses those migrations, because it looks only at the actions
// of the group or clone itself.
func (o *ordering) appliesToMembersOf(r *rsc) bool {
	return (r.Variant == status.Group || r.Variant == status.Clone) && o.rel&relMandatory != 0 &&
		r.hasFlagInTree(status.Migratable) && r.s.c.IsRunByQuorate()
}

// orderMigrationsOf extends an ordering between two resources to their live migrations. The original ordering puts
// task t1 of the resource "first" before task t2 of the resource "then".
func orderMigrationsOf(first *rsc, t1 string, then *rsc, t2 string) {
	m1, m2 := first.Is(status.Migratable), then.Is(status.Migratable)
	rel := relOrdered
	switch {
	case t1 == taskStart && t2 == taskStart:
		if m1 && m2 {
			orderTasks(first, taskMigrateFrom, then, taskMigrateTo, rel)
		}
		if m2 {
			if m1 {
				rel |= relIfFirstUnmigratable
			}
			orderTasks(first, taskStart, then, taskMigrateTo, rel)
		}
	case !m2:
	case t1 == taskStop && t2 == taskStop:
		if m1 {
			rel |= relIfFirstUnmigratable
		}
		orderTasks(first, taskStop, then, taskMigrateTo, rel)
		if then.MigrationTarget != nil {
			orderTasks(first, taskStop, then, taskMigrateFrom, rel)
		}
	case t1 == taskPromote && t2 == taskStart:
		orderTasks(first, taskPromote, then, taskMigrateTo, rel)
	case t1 == taskDemote && t2 == taskStop:
		orderTasks(first, taskDemote, then, taskMigrateTo, rel)
		if then.MigrationTarget != nil {
			orderTasks(first, taskDemote, then, taskMigrateFrom, rel)
		}
	}
}
