// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import "slices"

// An arrival is a live migration that has succeeded but still needs the cleanup stop on its source node.
type arrival struct {
	r              *Resource // the resource that received the source's history
	source, target *Node
}

// assignSourceStops makes sure that the cleanup stop on a migration's source belongs to the clone instance that
// has migrated. In an anonymous clone, each node's history is matched to an instance separately, so the stop might
// have been attributed to a different instance. The migrated instance could then move back to the source while the
// stop is still running there.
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
