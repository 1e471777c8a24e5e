// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import "slices"

// An arrival describes a successful live migration that still needs its cleanup stop on the source node.
type arrival struct {
	r              *Resource // the resource to which the source node's history was assigned
	source, target *Node
}

// assignSourceStops makes sure that the cleanup stop after a live migration belongs to the
// clone instance that has migrated. For an anonymous clone, each node's history is matched to
// an instance separately, so the source and the target might have been matched to different
// instances. Without this correction, the migrated instance could move back to the source
// while the cleanup stop was still running there.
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
