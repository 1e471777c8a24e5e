// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"path/filepath"
	"slices"
	"sync"

	sdunit "github.com/coreos/go-systemd/v22/unit"

	"github.com/quorate/quorate/agents"
)

// A unit that is a resource has its own stop action, so it is not treated as a part of another unit. This file decides
// which units are resources.

// A resourceSet holds the names of the units that are active cluster resources. A unit is added when the cluster
// starts it or finds it running, and is removed when the cluster stops it. The value for each name is a bool,
// which is true if the unit's hold unit has been created or is not needed.
type resourceSet struct{ sync.Map }

// The contains method reports whether a unit is a cluster resource, given the unit's properties. A resource might
// be missing from the set if it was started before this process began. Such a resource is recognized by its
// drop-in file.
func (s *resourceSet) contains(ctx context.Context, properties map[string]any) bool {
	names, _ := properties["Names"].([]string)
	if neighborsIn(ctx).rulesOut(names...) {
		return false
	}
	for _, name := range names {
		if _, ok := s.Load(name); ok {
			return true
		}
	}
	dropIns, _ := properties["DropInPaths"].([]string)
	return slices.ContainsFunc(dropIns, func(path string) bool { return filepath.Base(path) == dropInName })
}

// neighbors holds the executor's view of the resources, as unit names. That view is needed because a resource can be
// deleted without a stop. No action runs in that case, so the unit stays in the [resourceSet] and keeps its drop-in file.
type neighbors struct {
	units, disowned []string
	// mounts lists the mount units of Filesystem resources. systemd shows every mounted file system as a unit, so such
	// a mount looks the same as a part that has lost its unit file.
	mounts []string
}

// rulesOut reports whether the unit with the given names belonged to a resource that has been deleted. It is not enough
// that the unit is missing from the active resources, because a resource can be stopped, or can start during the action.
func (n neighbors) rulesOut(names ...string) bool {
	isIn := func(list []string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return slices.Contains(list, name) })
	}
	return isIn(n.disowned) && !isIn(n.units)
}

type neighborsKey struct{}

// withNeighbors returns a context that carries the neighbors of a request to every query of its action.
func (c *Class) withNeighbors(ctx context.Context, req agents.Request) context.Context {
	namesOf := func(types ...string) (names []string) {
		for _, typ := range types {
			names = append(names, UnitName(typ), c.primaryName(UnitName(typ)), scriptUnitName(typ))
		}
		return names
	}
	n := neighbors{
		units:    append(namesOf(req.Neighbors.Units...), namesOf(req.Type)...),
		disowned: namesOf(req.Neighbors.DisownedUnits...),
	}
	for _, path := range req.Neighbors.MountPoints {
		if filepath.IsAbs(path) {
			n.mounts = append(n.mounts, sdunit.UnitNamePathEscape(filepath.Clean(path))+".mount")
		}
	}
	return context.WithValue(ctx, neighborsKey{}, n)
}

func neighborsIn(ctx context.Context) neighbors {
	n, _ := ctx.Value(neighborsKey{}).(neighbors)
	return n
}
