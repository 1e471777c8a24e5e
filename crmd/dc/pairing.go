// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"cmp"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// withMigrateToKey adds a parameter to a migrate_from action and returns the action. The parameter holds the
// transition key of the corresponding migrate_to. The function reads that key from the source's history, because a
// former DC might have requested the migrate_to. Nothing is added if the source has no record of a successful
// migrate_to with the same target. Any other kind of action is returned unchanged.
func withMigrateToKey(c *view.Cluster, a graph.Action) graph.Action {
	if a.Operation != "migrate_from" || a.Primitive == nil {
		return a
	}
	to := migrateToRecord(historyByName(c, a.Attr("CRM_meta_migrate_source"), a.Primitive.ID))
	if history.IsHandover(to) && strings.EqualFold(document.Get(to, "migrate_target"), a.OnNode) {
		keys := append([]string{document.Get(to, "transition-key")}, finishedMigrations(c, a.OnNode, a.Primitive.ID)...)
		param := graph.Attr{Name: history.MigrateToKeyParam, Value: strings.Join(keys, " ")}
		a.Attributes = append(slices.Clip(a.Attributes), param)
	}
	return a
}

// withTargetLastKey adds a parameter to a migrate_to action and returns the action. The parameter holds the
// transition key of the resource's last operation on the migration target. Any other action is returned unchanged.
func withTargetLastKey(c *view.Cluster, a graph.Action) graph.Action {
	if a.Operation != "migrate_to" || a.Primitive == nil {
		return a
	}
	last := history.Last(historyByName(c, a.Attr("CRM_meta_migrate_target"), a.Primitive.ID))
	if key := document.Get(last, "transition-key"); key != "" {
		a.Attributes = append(slices.Clip(a.Attributes), graph.Attr{Name: history.TargetLastKeyParam, Value: key})
	}
	return a
}

// finishedMigrations returns the transition keys of a resource's finished migrations to the
// given target, at most one for each source node. The target's migrate_from record lists the
// keys of the migrate_to operations that are known to be finished. Each new migrate_from
// overwrites that record, so the caller must carry the returned keys over into the new record.
func finishedMigrations(c *view.Cluster, target, resource string) []string {
	from := migrateFromRecord(historyByName(c, target, resource))
	var keys []string
	for state := range document.Children(document.Section(c.Root, "status"), "node_state") {
		key := document.Get(migrateToRecord(c.HistoryOf(document.ID(state), resource)), "transition-key")
		if belongs, _ := status.BelongsToMigration(from, key); belongs && history.IsPending(from) {
			continue
		}
		if status.NamesMigration(from, key) {
			keys = append(keys, key)
		}
	}
	return keys
}

// migrateToRecord returns the migrate_to record of an <lrm_resource> element, or nil.
func migrateToRecord(records *etree.Element) *etree.Element {
	return document.ChildWith(records, "lrm_rsc_op", "operation", "migrate_to")
}

// migrateFromRecord returns the migrate_from record of an <lrm_resource> element, or nil.
func migrateFromRecord(records *etree.Element) *etree.Element {
	return document.ChildWith(records, "lrm_rsc_op", "operation", "migrate_from")
}

// historyByName returns the <lrm_resource> element of a resource on the named cluster or remote node, or nil.
func historyByName(c *view.Cluster, node, resource string) *etree.Element {
	if c.Root == nil {
		return nil
	}
	return c.HistoryOf(cmp.Or(c.Remote(node), attrs.NodeID(c.Root, node)), resource)
}
