// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import "slices"

// An arrival describes a successful live migration after which the resource still has to be stopped on the source
// node to clean up.
type arrival struct {
	r              *Resource // the resource that received the source's history
	source, target *Node
}

// assignSourceStops assigns the cleanup stop that follows a live migration to the clone instance that has
// migrated. For an anonymous clone, the history of each node is matched to an instance independently of the other
// nodes. The stop on the source node might therefore have been assigned to a different instance. Without this
// correction, the migrated instance could move back to the source while the stop was still in progress there.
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
