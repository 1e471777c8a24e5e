// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/activelist"
)

// This file keeps track of the live migrations whose target was cut off from its disks; see [activelist.ArrivalsAttr].

// arrivalsOn returns the resources that a migration may bring, or may have brought, to a node that has just been cut
// off. Call it before the node's history is erased. An entry from an earlier fencing is dropped if the node has probed
// that resource since, because the node's executor then knows whether the resource is active.
func (s *nodeStates) arrivalsOn(uuid, name string) []string {
	state := s.NodeState(uuid)
	ids := slices.DeleteFunc(strings.Fields(document.Get(state, activelist.ArrivalsAttr)), func(id string) bool {
		return s.HistoryOf(uuid, id) != nil
	})
	for _, e := range activelist.Parse(document.Get(document.Child(state, "lrm"), activelist.Attr)) {
		if s.expectsArrival(uuid, e.ID) {
			ids = append(ids, e.ID)
		}
	}
	for _, o := range s.MigrationOrders {
		if strings.EqualFold(o.Target, name) && !o.Arrived {
			ids = append(ids, o.Resource)
		}
	}
	ids = append(ids, s.MigrationsTo(uuid)...)
	slices.Sort(ids)
	return slices.Compact(ids)
}

// setArrivals adds a list of resources to an update of a node_state element, unless the CIB already has that list.
func (s *nodeStates) setArrivals(update *etree.Element, ids []string) {
	if list := strings.Join(ids, " "); list != document.Get(s.NodeState(document.ID(update)), activelist.ArrivalsAttr) {
		document.Set(update, activelist.ArrivalsAttr, list)
	}
}
