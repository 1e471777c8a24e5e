// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// A MigrationOrder is a migrate_to action that a DC has sent to the source of a live migration.
type MigrationOrder struct {
	Resource string
	Source   string // node UUID
	Target   string // node name
	Key      string // transition key
	Arrived  bool   // the CIB has shown a successful migrate_from; stays set if a refresh erases that record
}

// NoteMigrationOrder adds an action to [Cluster.MigrationOrders] if it begins a live migration. The new entry
// replaces any earlier one for the same resource and source.
func (c *Cluster) NoteMigrationOrder(m *wire.Invoke) {
	a := &m.Action
	if a.Operation != "migrate_to" || a.Primitive == nil {
		return
	}
	c.noteMigrationAgent(a, m.Key)
	order := MigrationOrder{Resource: a.Primitive.ID, Source: a.OnNodeUUID, Target: a.Attr("CRM_meta_migrate_target"), Key: m.Key}
	c.MigrationOrders = append(slices.DeleteFunc(c.MigrationOrders, func(o MigrationOrder) bool {
		return o.Resource == order.Resource && o.Source == order.Source
	}), order)
}

// NoteArrivals updates [MigrationOrder.Arrived] and the result of [Cluster.RunningMigration]. Call it after
// each change of the CIB.
func (c *Cluster) NoteArrivals() {
	c.forgetEndedMigrationAgents()
	for i, o := range c.MigrationOrders {
		c.MigrationOrders[i].Arrived = o.Arrived || c.hasArrived(o)
	}
}

// hasArrived reports whether the target node has recorded a successful migrate_from for the
// given migration. A record might be left over from an earlier migration, so it counts only in
// one of these cases:
//
//   - The record refers to this migration's migrate_to action.
//   - The same DC ordered both actions, and migrate_from was in the same transition as migrate_to or in a later one.
func (c *Cluster) hasArrived(o MigrationOrder) bool {
	records := c.HistoryOf(cmp.Or(c.Remote(o.Target), attrs.NodeID(c.Root, o.Target)), o.Resource)
	record := document.ChildWith(records, "lrm_rsc_op", "operation", "migrate_from")
	if document.Get(record, "rc-code") != "0" || document.Get(record, "op-status") != "0" ||
		document.Get(record, "migrate_source") != document.Get(c.NodeState(o.Source), "uname") {
		return false
	}
	if status.NamesMigration(record, o.Key) {
		return true
	}
	to, errTo := graph.ParseKey(o.Key)
	from, errFrom := graph.ParseKey(document.Get(record, "transition-key"))
	return errTo == nil && errFrom == nil && from.UUID == to.UUID && from.TransitionID >= to.TransitionID
}

// ForgetMigrationOrders clears [Cluster.MigrationOrders]. Call it when the DC is idle, because an idle DC has
// finished handling the listed migrations. An entry is kept if the migration's source node is still joining the
// cluster, because the DC might not have seen the source node's history yet.
func (c *Cluster) ForgetMigrationOrders() {
	c.MigrationOrders = slices.DeleteFunc(c.MigrationOrders, func(o MigrationOrder) bool {
		return document.Get(c.NodeState(o.Source), "join") != "pending"
	})
}

// IsMigrationTarget reports whether [Cluster.MigrationsTo] lists any resource.
func (c *Cluster) IsMigrationTarget(uuid string) bool { return len(c.MigrationsTo(uuid)) > 0 }

// MigrationsTo returns the resources that might be migrating to a node, or might already have migrated there. See
// [status.MigrationsTo].
func (c *Cluster) MigrationsTo(uuid string) []string {
	return status.MigrationsTo(document.Section(c.Root, "status"), c.NodeState(uuid))
}
