// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "github.com/quorate/quorate/pengine/status"

// This file applies order constraints to live migrations in the cases that Pacemaker does not handle. A migration
// deactivates a resource on one node and activates it on another, so the migration must wait for everything that
// the resource's stop or start would wait for. [scheduler.orderMigrations] covers the cases that Pacemaker does
// handle.

// orderByConstraint applies an order constraint between the tasks of two resources. It also applies the constraint
// to the live migrations of the resource "then".
func orderByConstraint(first *rsc, firstTask string, then *rsc, thenTask string, rel relation) {
	orderTasks(first, firstTask, then, thenTask, rel)
	isRelated := first == then || first.hasAncestor(then) || then.hasAncestor(first)
	if rel&relMandatory == 0 || isRelated || !first.s.c.IsRunByQuorate() {
		return
	}
	firstEnds := firstTask == taskStop || firstTask == taskDemote
	for _, m := range then.migratingPrimitives() {
		switch {
		case firstEnds && thenTask == taskStart, !firstEnds && thenTask == taskStop:
			m.migrateAfter(first, firstTask)
		case firstEnds && thenTask == taskStop && m != then:
			m.migrateAfterDependent(first, firstTask)
		}
	}
}

// migratingPrimitives returns those primitives of a resource that are allowed to migrate live. It omits the parts
// of a bundle. It also omits remote connections, because migrating a connection does not move a service.
func (r *rsc) migratingPrimitives() []*rsc {
	var list []*rsc
	for _, p := range r.primitives() {
		if p.Is(status.Migratable) && !p.Is(status.IsConnection) && !p.InBundle() {
			list = append(list, p)
		}
	}
	return list
}

// migrateAfter makes the migration of a primitive wait for a task of another resource.
func (r *rsc) migrateAfter(first *rsc, task string) {
	orderTasks(first, task, r, taskMigrateTo, relOrdered)
	if task != taskStop {
		return
	}
	// If the resource "first" also migrates, r's migration does not wait for the stop of "first", because the graph
	// omits that ordering. Therefore make r's migration wait for the migrate_from of "first" as well.
	for _, p := range first.migratingPrimitives() {
		orderTasks(p, taskMigrateFrom, r, taskMigrateTo, relOrdered)
	}
}

// migrateAfterDependent makes the migration of a group member or clone instance wait until a dependent resource has stopped or
// been demoted. The migration does not wait for dependent primitives that also migrate, because they migrate after their
// prerequisite.
func (r *rsc) migrateAfterDependent(dependent *rsc, task string) {
	parts := []*rsc{dependent}
	if task == taskStop && len(dependent.migratingPrimitives()) > 0 {
		parts = dependent.primitives()
	}
	for _, p := range parts {
		orderMigrationsOf(p, task, r, taskStop)
	}
}
