// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"cmp"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// This file lets the cluster remember the order of resources that are deleted while they run. Their groups
// and constraints leave the configuration with them, so a file system could otherwise be unmounted under its database.
//
// The scheduler adds a resource's prerequisites as a parameter to each non-recurring operation, and the controller
// stores that list in the resource's history.

// PrerequisitesParam is the parameter of an operation that lists the actions that have to wait for the operation's
// resource. The entries are separated by spaces, and have the form TASK/ID/TASK. For example, "stop/drbd/demote" means
// that the resource stops before the primitive drbd is demoted. The ID has no instance number.
const PrerequisitesParam = "CRM_meta_prerequisites"

// prerequisitesAttr is the attribute of a history entry that holds the value of [PrerequisitesParam], in the form
// CHECKSUM;VALUE. A new entry is merged into the previous one, so the checksum is needed to recognize a leftover value.
const prerequisitesAttr = "op-prerequisites"

// SetPrerequisites stores the value of [PrerequisitesParam] in a history entry, unless the value is empty. The entry
// must already have its transition key.
func SetPrerequisites(op *etree.Element, list string) {
	if list != "" {
		document.Set(op, prerequisitesAttr, runChecksum(op)+";"+list)
	}
}

// Prerequisites returns the entries of the list that [SetPrerequisites] has stored. The history entry may be nil.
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
