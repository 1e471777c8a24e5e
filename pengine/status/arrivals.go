// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import "slices"

// An arrival is a live migration that lacks only the stop on its source.
type arrival struct {
	r              *Resource // the resource that received the source's history
	source, target *Node
}

// assignSourceStops gives the final stop of each migration to the clone instance that has migrated. The histories of an
// anonymous clone are matched to its instances node by node, so those of the source and the target may have gone to
// different instances. The migrated instance could then move back to its source while the stop is running there.
func (c *Cluster) assignSourceStops() {
	for _, a := range c.arrivals {
		clone := a.r.Top(false)
		if clone.Variant != Clone || a.r.Is(Unique) || !slices.Contains(a.r.DanglingMigrations, a.source) {
			continue
		}
		for _, instance := range clone.Children {
			moved := instance.Find(StripInstance(a.r.ID), MatchClone)
			if moved != nil && slices.Contains(moved.ActiveOn, a.target) {
				a.r.DanglingMigrations = slices.DeleteFunc(a.r.DanglingMigrations, func(n *Node) bool { return n == a.source })
				moved.DanglingMigrations = append(moved.DanglingMigrations, a.source)
				break
			}
		}
	}
}
