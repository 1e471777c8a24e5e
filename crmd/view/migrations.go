// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/pengine/status"
)

// IsMigrationTarget reports whether a live migration may have brought a resource to a node, or may still
// do so. Until migrate_from begins, only the source's history shows this. The result is false for a node
// without a history, such as a fenced one.
func (c *Cluster) IsMigrationTarget(uuid string) bool {
	if !c.HasHistory(uuid) {
		return false
	}
	name := document.Get(c.NodeState(uuid), "uname")
	for source := range document.Children(document.Section(c.Root, "status"), "node_state") {
		if slices.ContainsFunc(strings.Fields(document.Get(source, status.UnprobedMigrationsAttr)), func(pair string) bool {
			return strings.HasSuffix(pair, "="+name)
		}) {
			return true
		}
		for rsc := range document.Children(document.At(source, "lrm", "lrm_resources"), "lrm_resource") {
			record := document.ChildWith(rsc, "lrm_rsc_op", "operation", "migrate_to")
			if record != nil && strings.EqualFold(document.Get(record, "migrate_target"), name) && c.isUnsettled(rsc, record, uuid) {
				return true
			}
		}
	}
	return false
}

// isUnsettled reports whether one of a migration's nodes has not acted on the resource since the migrate_to.
func (c *Cluster) isUnsettled(onSource, migrateTo *etree.Element, target string) bool {
	if history.Last(onSource) == migrateTo {
		return true
	}
	last := history.Last(c.HistoryOf(target, document.ID(onSource)))
	return last != nil && status.NewerOp(last, migrateTo) < 0
}
