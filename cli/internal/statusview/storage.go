// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package statusview

import (
	"strings"

	"github.com/quorate/quorate/cib"
)

// writeStorageProblems lists the nodes that cannot write the CIB to disk, and adds advice.
// Such nodes keep working, so the problem would otherwise go unnoticed until they restart
// with an outdated CIB.
func (v *View) writeStorageProblems(s sink) {
	chosen := v.showOptions().Nodes
	var items []string
	for _, n := range v.Cluster.Nodes {
		if why := n.Attrs[cib.AttrStorage]; why != "" && n.Online && chosen.Has(n.Name) {
			items = append(items, v.nodeName(n)+": "+why+": "+storageAdvice(why))
		}
	}
	if len(items) == 0 {
		return
	}
	s.Begin("Nodes Not Storing the Configuration")
	for _, item := range items {
		s.Item(item)
	}
	s.End()
}

func storageAdvice(why string) string {
	switch why {
	case "disk full":
		return "free some space in /var/lib/pacemaker/cib"
	case "read-only":
		return "make /var/lib/pacemaker/cib writable"
	}
	return "see the cibd log on that node"
}

// writeDiscardedConfigs lists the nodes that hold a backup of a discarded configuration. When two partitions
// merge, the cluster can discard the configuration of one partition. The backup contains the changes that were
// lost.
func (v *View) writeDiscardedConfigs(s sink) {
	var items []string
	for _, n := range v.Cluster.Nodes {
		if number, version, found := strings.Cut(n.Attrs[cib.AttrDiscarded], " "); found {
			items = append(items, v.nodeName(n)+": configuration version "+version+" was discarded when partitions merged: "+
				"on that node, run 'quorate cib restore "+
				number+"' or 'quorate cib dismiss "+number+"'")
		}
	}
	if len(items) == 0 {
		return
	}
	s.Begin("Discarded Configurations")
	for _, item := range items {
		s.Item(item)
	}
	s.End()
}
