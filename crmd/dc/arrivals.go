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

// This file keeps track of live migrations whose target node was fenced from storage; see
// [activelist.ArrivalsAttr].

// arrivalsOn returns the resources that might be migrating, or might have migrated, to a node
// that has just been fenced from storage. Call it before the node's history is erased.
//
// The node's [activelist.ArrivalsAttr] might still list resources from an earlier fencing. The result includes those
// resources too, unless they have since been probed on the node. After a probe, the node's executor knows whether the
// resource is active.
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

// setArrivals adds [activelist.ArrivalsAttr] to a node_state element that is about to be written. The attribute's
// value is the given list of resource IDs. The method does nothing if the CIB already has the same list.
func (s *nodeStates) setArrivals(update *etree.Element, ids []string) {
	if list := strings.Join(ids, " "); list != document.Get(s.NodeState(document.ID(update)), activelist.ArrivalsAttr) {
		document.Set(update, activelist.ArrivalsAttr, list)
	}
}
