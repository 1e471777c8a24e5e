// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"path/filepath"
	"slices"
	"sync"

	"github.com/quorate/quorate/agents"
)

// A unit that is a resource has its own stop action, so it is not treated as a part of another unit. This file decides
// which units are resources.

// A resourceSet holds the names of the units that are active cluster resources. A unit is added when the cluster
// starts it or finds it running, and is removed when the cluster stops it. Only the keys matter.
type resourceSet struct{ sync.Map }

// The contains method reports whether a unit is a cluster resource, given the unit's properties. A resource might
// be missing from the set if it was started before this process began. Such a resource is recognized by its
// drop-in file.
func (s *resourceSet) contains(ctx context.Context, properties map[string]any) bool {
	names, _ := properties["Names"].([]string)
	dropIns, _ := properties["DropInPaths"].([]string)
	isMarked := slices.ContainsFunc(names, func(name string) bool { _, ok := s.Load(name); return ok }) ||
		slices.ContainsFunc(dropIns, func(path string) bool { return filepath.Base(path) == dropInName })
	return isMarked && !neighborsIn(ctx).rulesOut(names...)
}

// neighbors holds the executor's list of the resources on this node. The [resourceSet] alone
// can be out of date, because a resource can be deleted from the configuration without being
// stopped. In that case no action runs, so the unit stays in the resourceSet and keeps its
// drop-in file.
type neighbors struct {
	class   *Class
	ownType string // the agent type of the action's own resource
	current func() agents.Neighbors
}

// rulesOut reports whether the unit with the given names is certainly not a cluster resource. A unit that is missing
// from the list of active resources might still be a resource, namely one that is stopped.
func (n neighbors) rulesOut(names ...string) bool {
	if n.current == nil {
		return false
	}
	isUnit := func(typ string) bool {
		name := UnitName(typ)
		return slices.Contains(names, name) || slices.Contains(names, n.class.primaryName(name)) || slices.Contains(names, scriptUnitName(typ))
	}
	known := n.current()
	if isUnit(n.ownType) || slices.ContainsFunc(known.Units, isUnit) {
		return false
	}
	return known.IsComplete || slices.ContainsFunc(known.DisownedUnits, isUnit)
}

// lists reports whether a unit is configured as a resource, or may be active as one.
func (n neighbors) lists(name string) bool {
	return n.current != nil && slices.ContainsFunc(n.current().Units, func(typ string) bool { return UnitName(typ) == name })
}

// isFilesystem reports whether a unit is the mount of a Filesystem resource. The check is needed because systemd lists
// every mounted file system as a unit, even without a unit file. The mount of a Filesystem resource could therefore be
// mistaken for a part whose unit file has been lost.
func (n neighbors) isFilesystem(name string) bool {
	return n.current != nil && slices.ContainsFunc(n.current().MountPoints, func(path string) bool { return name == mountUnitName(path) })
}

type neighborsKey struct{}

// withNeighbors returns a context that carries the request's information about the other
// resources on this node. Every systemd query of the action can then use that information.
func (c *Class) withNeighbors(ctx context.Context, req agents.Request) context.Context {
	return context.WithValue(ctx, neighborsKey{}, neighbors{class: c, ownType: req.Type, current: req.Neighbors})
}

func neighborsIn(ctx context.Context) neighbors {
	n, _ := ctx.Value(neighborsKey{}).(neighbors)
	return n
}
