// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"cmp"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// This file lets the cluster remember the stop order of resources that are deleted from the
// configuration while they run. Deleting resources also deletes their groups and constraints.
// Without a record of the order, the cluster could, for example, unmount a file system while a
// database is still using it.
//
// The scheduler adds a resource's prerequisites as a parameter to each non-recurring
// operation, and the controller stores that list in the resource's history.

// PrerequisitesParam is the name of an operation parameter that lists which actions of other
// resources must wait for this resource to stop or be demoted. The entries are separated by
// spaces, and have the form TASK/ID/TASK. For example, "stop/drbd/demote" means that this
// resource stops before the primitive drbd is demoted. The ID has no instance number.
const PrerequisitesParam = "CRM_meta_prerequisites"

// prerequisitesAttr is the attribute of a history entry that holds the value of
// [PrerequisitesParam], in the form CHECKSUM;VALUE. The CIB merges each new entry into the
// previous one, so the attribute can be left over from an earlier operation. The checksum of
// the operation's transition key reveals such a stale value.
const prerequisitesAttr = "op-prerequisites"

// SetPrerequisites stores the value of [PrerequisitesParam] in a history entry, unless the value is empty. The entry
// must already have its transition key.
func SetPrerequisites(op *etree.Element, list string) {
	if list != "" {
		document.Set(op, prerequisitesAttr, runChecksum(op)+";"+list)
	}
}

// Prerequisites returns the list that [SetPrerequisites] has stored in a history entry, split
// into its elements. The history entry may be nil.
func Prerequisites(op *etree.Element) []string {
	checksum, list, ok := strings.Cut(document.Get(op, prerequisitesAttr), ";")
	if !ok || checksum != runChecksum(op) {
		return nil
	}
	return strings.Fields(list)
}

// LastOperation returns the history entry of a primitive's newest operation on a node, or nil if there is none. It
// ignores recurring operations and notifications.
func (c *Cluster) LastOperation(r *Resource, n *Node) *etree.Element {
	var ops []*etree.Element
	for op := range document.Children(c.History(n.Name, cmp.Or(r.HistoryID, r.ID)), "lrm_rsc_op") {
		if HistoryInterval(op) == 0 && document.Get(op, "operation") != "notify" {
			ops = append(ops, op)
		}
	}
	if len(ops) == 0 {
		return nil
	}
	SortOps(ops)
	return ops[len(ops)-1]
}
