// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"path/filepath"
	"slices"
	"sync"

	"github.com/quorate/quorate/agents"
)

// A resourceSet holds the names of the units that are active cluster resources. A unit is added when the cluster
// starts it or finds it running, and is removed when the cluster stops it. The value for each name is a bool,
// which is true if the unit's hold unit has been created or is not needed. The value is [disowned] instead if the
// resource was deleted without being stopped.
type resourceSet struct{ sync.Map }

// disowned marks a unit that is not a resource, although it can still have the drop-in file of one.
type disowned struct{}

// markDisowned updates the set from the executor's records. The Class cannot notice by itself that a resource has been
// deleted without a stop, because no action runs in that case.
func (s *resourceSet) markDisowned(n agents.Neighbors) {
	for _, typ := range n.DisownedUnits {
		name := UnitName(typ)
		if !slices.ContainsFunc(n.Units, func(other string) bool { return UnitName(other) == name }) {
			s.Store(name, disowned{})
		}
	}
	for _, typ := range n.Units {
		s.CompareAndSwap(UnitName(typ), disowned{}, false)
	}
}

// hasName reports whether the unit with the given name is known to be a resource.
func (s *resourceSet) hasName(name string) bool {
	v, ok := s.Load(name)
	return ok && v != disowned{}
}

// The contains method reports whether a unit is a cluster resource, given the unit's properties. A resource might
// be missing from the set if it was started before this process began. Such a resource is recognized by its
// drop-in file.
func (s *resourceSet) contains(properties map[string]any) bool {
	names, _ := properties["Names"].([]string)
	if slices.ContainsFunc(names, s.hasName) {
		return true
	}
	isDisowned := func(name string) bool {
		v, _ := s.Load(name)
		return v == disowned{}
	}
	dropIns, _ := properties["DropInPaths"].([]string)
	return !slices.ContainsFunc(names, isDisowned) &&
		slices.ContainsFunc(dropIns, func(path string) bool { return filepath.Base(path) == dropInName })
}
