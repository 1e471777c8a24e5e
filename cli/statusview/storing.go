// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package statusview

import (
	"strings"

	"github.com/quorate/quorate/cib"
)

// storing lists the nodes that cannot store the CIB, with what to do: they work on, so
// nothing else shows it before they start again with an old one.
func (v *View) storing(s sink) {
	chosen := v.shown().Nodes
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
		return "free space for /var/lib/pacemaker/cib"
	case "read-only":
		return "make /var/lib/pacemaker/cib writable"
	}
	return "see the log of cibd there"
}

// discarded lists the nodes that have saved a configuration whose changes were lost in a merge.
func (v *View) discarded(s sink) {
	var items []string
	for _, n := range v.Cluster.Nodes {
		if number, version, found := strings.Cut(n.Attrs[cib.AttrDiscarded], " "); found {
			items = append(items, v.nodeName(n)+": version "+version+" was replaced in a merge: on that node, run 'quorate cib restore "+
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
