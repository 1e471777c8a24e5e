// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package statusview

import "github.com/quorate/quorate/crmd"

// writeUnusableDaemons lists the nodes on which a daemon is down, hung or crashing. Such a node
// appears as online until it leaves the cluster.
func (v *View) writeUnusableDaemons(s sink) {
	chosen := v.showOptions().Nodes
	var items []string
	for _, n := range v.Cluster.Nodes {
		if names := n.Attrs[crmd.AttrUnusableDaemons]; names != "" && chosen.Has(n.Name) {
			items = append(items, v.nodeName(n)+": "+names+": down, hung or crashing; check the logs on that node")
		}
	}
	if len(items) == 0 {
		return
	}
	s.Begin("Unusable Daemons")
	for _, item := range items {
		s.Item(item)
	}
	s.End()
}

// writeOutdatedCIB writes the "Recovery Blocked" section if the DC's CIB may be outdated. In that
// state the DC does not start, promote or fence anything, even with quorum.
func (v *View) writeOutdatedCIB(s sink) {
	dc := v.Cluster.DC
	if dc == nil || dc.Attrs[crmd.AttrOutdatedCIB] == "" {
		return
	}
	s.Begin("Recovery Blocked")
	s.Item(v.nodeName(dc) + ": nothing is started, promoted or fenced, because nodes whose cibd is not running " +
		"may have a newer configuration: start the whole cluster stack on those nodes")
	s.End()
}
