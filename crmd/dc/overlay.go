// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/internal/activelist"
	"github.com/quorate/quorate/lrmd/hold"
	"github.com/quorate/quorate/pengine/status"
)

// This file makes the scheduler probe a resource that a machine holds although its history does not show it. That happens after a
// refresh, an interrupted migration, or the loss of the status section.

// show returns the CIB to pass to the scheduler. Each unseen hold is listed as possibly active there, and has no history.
func (c *claims) show(root *etree.Element) *etree.Element {
	c.hasUnplannedNews = false
	unseen := c.unseenHolds(root)
	if len(unseen) == 0 {
		return root
	}
	root = document.Clone(root)
	for state := range document.Children(document.Section(root, "status"), "node_state") {
		uuid := document.ID(state)
		if len(unseen[uuid]) == 0 {
			continue
		}
		lrm := document.Child(state, "lrm")
		if lrm == nil {
			lrm = document.Add(state, "lrm", "id", uuid)
			document.Add(lrm, "lrm_resources")
		}
		list := activelist.Parse(document.Get(lrm, activelist.Attr))
		for _, id := range unseen[uuid] {
			if records := view.HistoryIn(state, id); records != nil {
				records.Parent().RemoveChild(records)
			}
			if !slices.ContainsFunc(list, func(e activelist.Entry) bool { return e.ID == id }) {
				list = append(list, activelist.Entry{ID: id})
			}
		}
		document.Set(lrm, activelist.Attr, activelist.Format(list))
	}
	return root
}

// unseenHolds returns the resources that need a probe, by the ID of their node_state.
func (c *claims) unseenHolds(root *etree.Element) map[string][]string {
	unseen := map[string][]string{}
	for state := range document.Children(document.Section(root, "status"), "node_state") {
		uuid := document.ID(state)
		m := roll.Machine(uuid)
		if document.Get(state, "remote_node") == "true" {
			m = roll.Remote(uuid)
		}
		if !c.Roll.IsPresent(m) {
			continue
		}
		histories := map[string]*etree.Element{}
		for r := range document.Children(document.At(state, "lrm", "lrm_resources"), "lrm_resource") {
			histories[document.ID(r)] = r
		}
		holds := c.Roll.Holds(m)
		for _, h := range holds {
			if c.isUnseen(h, histories[h.Resource]) && !c.isArriving(root, m, h.Resource, holds) {
				unseen[uuid] = append(unseen[uuid], h.Resource)
			}
		}
	}
	return unseen
}

// isUnseen reports whether a resource's history hides a hold. A promoted hold matters only if it keeps another from being granted.
func (c *claims) isUnseen(h hold.Hold, records *etree.Element) bool {
	last := history.Last(records)
	isFailedProbe := document.Get(last, "operation") == "monitor" && !slices.Contains([]string{"0", "7"}, document.Get(last, "rc-code"))
	switch {
	case history.IsPending(last), isFailedProbe: // Another probe would not help.
		return false
	case h.Role == hold.Active:
		return !history.MayRun(records)
	case h.Role != hold.Promoted || history.MayBePromoted(last):
		return false
	}
	for key := range c.refused { // any order
		if key.hold.Role == hold.Promoted && status.StripInstance(key.hold.Resource) == status.StripInstance(h.Resource) {
			return true
		}
	}
	return false
}

// isArriving reports whether a probe is premature because of a migration to the machine. Either the resource may still arrive, or
// the scheduler knows from the source's history that it may be there.
func (c *claims) isArriving(root *etree.Element, m roll.Machine, resource string, holds []hold.Hold) bool {
	if slices.ContainsFunc(holds, func(h hold.Hold) bool { return h.Resource == resource && h.Role == hold.Incoming }) && c.Roll.IsPresent(m) {
		return true
	}
	isSource := func(state *etree.Element) bool { return migrateToRecord(view.HistoryIn(state, resource)) != nil }
	if !slices.ContainsFunc(document.Section(root, "status").SelectElements("node_state"), isSource) {
		return false
	}
	cluster := c.unpacked.cluster()
	if cluster == nil {
		return false
	}
	n := cluster.FindNode(c.NameOf(m))
	return n != nil && slices.ContainsFunc(n.Running, func(r *status.Resource) bool { return r.PrintableID() == resource })
}
