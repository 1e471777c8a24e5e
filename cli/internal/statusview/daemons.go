// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package statusview

import (
	"slices"

	"github.com/quorate/quorate/crmd"
)

// writeUnusableDaemons lists the nodes on which a daemon is down, hung or crashing. The normal node list does not
// reveal these problems, because it shows a node as online until the node leaves the cluster.
func (v *View) writeUnusableDaemons(s sink) {
	chosen := v.showOptions().Nodes
	var items []string
	for _, n := range v.Cluster.Nodes {
		if names := n.Attrs[crmd.AttrUnusableDaemons]; names != "" && chosen.Has(n.Name) {
			items = append(items, v.nodeName(n)+": these daemons are down, hung or crashing: "+names+"; check the logs on that node")
		}
	}
	writeList(s, "Unusable Daemons", items)
}

// writeBlockedRecovery writes the "Recovery Blocked" section, which reports four kinds of problem. The DC's CIB
// might be outdated, a controller might wait for other nodes, a node might refuse to start resources, or the scheduler
// might have blocked some actions.
func (v *View) writeBlockedRecovery(s sink) {
	var items []string
	if dc := v.Cluster.DC; dc != nil && dc.Attrs[crmd.AttrOutdatedCIB] != "" {
		items = append(items, v.nodeName(dc)+": nothing is started, promoted or fenced, "+
			"because some nodes are not running cibd and might have a newer configuration: "+
			"start the whole cluster stack on those nodes, or remove them if they are gone for good")
	}
	for _, n := range v.Cluster.Nodes {
		// The node need not be shown as online, because the node states are not updated during an upgrade.
		if why := n.Attrs[crmd.AttrBlocked]; why != "" && !slices.Contains(items, why) {
			items = append(items, why)
		}
		if why := n.Attrs[crmd.AttrStartsRefused]; why != "" && n.Online {
			items = append(items, v.nodeName(n)+": no resources are started or promoted on this node, because "+why+
				": check the logs on that node")
		}
	}
	if v.Blocks != nil && v.Cluster.DC != nil {
		items = append(items, v.Blocks()...)
	}
	writeList(s, "Recovery Blocked", items)
}

// writeList writes a section with the given items, unless there are none.
func writeList(s sink, title string, items []string) {
	if len(items) == 0 {
		return
	}
	s.Begin(title)
	for _, item := range items {
		s.Item(item)
	}
	s.End()
}
