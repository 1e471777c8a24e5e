// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "github.com/quorate/quorate/pengine/status"

// Relations provides the location and colocation constraints of a configuration. All sets, tags, templates, patterns
// and rules in the constraints have been resolved.
type Relations struct{ s *scheduler }

// ReadRelations parses the constraints of a cluster. Like a scheduler run, it modifies the flags of
// the cluster's resources.
func ReadRelations(c *status.Cluster) Relations {
	s := newScheduler(c, Input{CIB: c.Root, Now: c.Now})
	s.unpackConstraints()
	return Relations{s}
}

// A Location is the score that a constraint gives to a resource on a node.
type Location struct {
	ID       string
	Resource *status.Resource
	Role     status.Role // RoleUnknown if the constraint applies to any role
	Node     *status.Node
	Score    status.Score
}

// Locations returns the location constraints that refer directly to a resource, in configuration
// order. If the resource is nil, it returns the constraints of all resources.
func (r Relations) Locations(of *status.Resource) []Location {
	list := r.s.locations
	if of != nil {
		list = r.s.of[of].locations
	}
	var out []Location
	for _, l := range list {
		for _, p := range l.nodes {
			out = append(out, Location{ID: l.id, Resource: l.rsc.Resource, Role: l.role, Node: p.node, Score: p.score})
		}
	}
	return out
}

// A Colocation is a constraint that places one resource relative to another.
type Colocation struct {
	ID                         string
	Dependent, Primary         *status.Resource
	DependentRole, PrimaryRole status.Role // RoleUnknown means any role
	Score                      status.Score
	NodeAttribute              string
}

// With returns the colocations that place a resource relative to other resources. The resource is the dependent in each
// of them.
func (r Relations) With(of *status.Resource) []Colocation { return colocationsOf(r.s.of[of].thisWith) }

// Dependents returns the colocations in which the resource is the primary.
func (r Relations) Dependents(of *status.Resource) []Colocation {
	return colocationsOf(r.s.of[of].withThis)
}

func colocationsOf(list []*colocation) []Colocation {
	out := make([]Colocation, 0, len(list))
	for _, c := range list {
		out = append(out, Colocation{
			ID: c.id, Dependent: c.dependent.Resource, Primary: c.primary.Resource,
			DependentRole: c.dependentRole, PrimaryRole: c.primaryRole, Score: c.score, NodeAttribute: c.attr,
		})
	}
	return out
}
