// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"cmp"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// This file lets the cluster remember the order of resources that are deleted or renamed while they run. Their groups
// and constraints leave the configuration with them, so a file system could otherwise be unmounted under its database.
//
// The scheduler adds a resource's prerequisites as a parameter to each non-recurring operation, and the controller
// stores that list in the resource's history.

// PrerequisitesParam is the parameter of an operation that lists the primitives that must stop after the operation's
// resource. The IDs are separated by spaces, and have no instance numbers.
const PrerequisitesParam = "CRM_meta_prerequisites"

// prerequisitesAttr is the attribute of a history entry that holds the value of [PrerequisitesParam], in the form
// CHECKSUM;VALUE. A new entry is merged into the previous one, so the checksum is needed to recognize a leftover value.
const prerequisitesAttr = "op-prerequisites"

// SetPrerequisites stores the value of [PrerequisitesParam] in a history entry, unless the value is empty. The entry
// must already have its transition key.
func SetPrerequisites(op *etree.Element, ids string) {
	if ids != "" {
		document.Set(op, prerequisitesAttr, runChecksum(op)+";"+ids)
	}
}

// RecordedPrerequisites returns the IDs of the prerequisites that a primitive had at its last operations on the nodes
// where it is active. The result may contain duplicates.
func (c *Cluster) RecordedPrerequisites(r *Resource) []string {
	var ids []string
	for _, n := range r.ActiveOn {
		for op := range document.Children(c.History(n.Name, cmp.Or(r.HistoryID, r.ID)), "lrm_rsc_op") {
			checksum, list, ok := strings.Cut(document.Get(op, prerequisitesAttr), ";")
			// The entry of the last failure is kept until a cleanup, so it may describe a much older configuration.
			if ok && checksum == runChecksum(op) && !strings.HasSuffix(document.ID(op), "_last_failure_0") {
				ids = append(ids, strings.Fields(list)...)
			}
		}
	}
	return ids
}
