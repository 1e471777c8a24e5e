// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"maps"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
)

// configuredUnits returns the sorted agent types of all resources that might be systemd units.
func configuredUnits(root *etree.Element) []string {
	var types []string
	resources := document.At(root, "configuration", "resources")
	for e := range document.All(resources, "primitive") {
		if id := document.Get(e, "template"); id != "" {
			e = document.ChildWith(resources, "template", "id", id)
		}
		if (lrmd.Agent{Class: document.Get(e, "class")}).MayBeUnit() {
			types = append(types, document.Get(e, "type"))
		}
	}
	slices.Sort(types)
	return slices.Compact(types)
}

// sendUnitsToAll updates the list of systemd units in this node's executor, and in the executor of each attached remote
// node.
func (l *Node) sendUnitsToAll() {
	types := configuredUnits(l.Root)
	l.sendUnits(types)
	for _, name := range slices.Sorted(maps.Keys(l.remotes)) {
		l.remotes[name].sendUnits(types)
	}
}

// sendUnits sends the list of units to the executor if the list has changed.
func (l *machine) sendUnits(types []string) {
	if l.ready && !l.leaving && !slices.Equal(types, l.units) {
		l.units = types
		l.Emit(step.SetUnits{On: l.on, Types: types})
	}
}
