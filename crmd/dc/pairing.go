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

// withMigrateToKey returns a migrate_from action with the transition key of its migrate_to attached. The key comes
// from the source's history, because a former DC may have ordered the migrate_to. The action is returned unchanged if
// it is not a migrate_from, or if the source has no record of a successful migrate_to to the action's node.
func withMigrateToKey(c *view.Cluster, a graph.Action) graph.Action {
	if a.Operation != "migrate_from" || a.Primitive == nil {
		return a
	}
	to := migrateToRecord(historyByName(c, a.Attr("CRM_meta_migrate_source"), a.Primitive.ID))
	if history.IsHandover(to) && strings.EqualFold(document.Get(to, "migrate_target"), a.OnNode) {
		key := graph.Attr{Name: history.MigrateToKeyParam, Value: document.Get(to, "transition-key")}
		a.Attributes = append(slices.Clip(a.Attributes), key)
	}
	return a
}

// hasMigrateFrom reports whether the target of a migration has a migrate_from record that names the given migrate_to
// record. If so, the target's history is newer than the migrate_to, whatever the timestamps say.
func (s *nodeStates) hasMigrateFrom(m migration, to *etree.Element) bool {
	from := migrateFromRecord(historyByName(s.Cluster, m.target, m.resource))
	belongs, _ := status.BelongsToMigration(from, document.Get(to, "transition-key"))
	return belongs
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
