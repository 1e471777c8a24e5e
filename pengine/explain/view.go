// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// A view holds the result of a scheduler run, indexed by resource ID.
type view struct {
	result  *sched.Result
	c       *status.Cluster
	traces  []*sched.ResourceTrace
	byID    map[string]*sched.ResourceTrace
	changes map[string]*sched.Change // each resource's first line in the transition summary
}

func newView(r *sched.Result) *view {
	v := &view{result: r, c: r.Cluster, byID: map[string]*sched.ResourceTrace{}, changes: map[string]*sched.Change{}}
	list := r.Trace()
	for i := range list {
		t := &list[i]
		v.traces = append(v.traces, t)
		if v.byID[t.Resource.ID] == nil {
			v.byID[t.Resource.ID] = t
		}
	}
	for i := range r.Changes {
		if c := &r.Changes[i]; c.Resource != "" && v.changes[c.Resource] == nil {
			v.changes[c.Resource] = c
		}
	}
	return v
}

// trace returns the trace of a resource, or nil.
func (v *view) trace(r *status.Resource) *sched.ResourceTrace {
	if r == nil {
		return nil
	}
	return v.byID[r.ID]
}

// scoreOnNode returns the trace of the resource's score on a node, or nil if the resource is not
// allowed on the node.
func scoreOnNode(t *sched.ResourceTrace, node string) *sched.PlaceTrace {
	if t == nil {
		return nil
	}
	for i := range t.Places {
		if t.Places[i].Node == node {
			return &t.Places[i]
		}
	}
	return nil
}

// A Fate is the outcome of a transition for one resource instance.
type Fate struct {
	Instance string
	// The field Now is the node on which the instance runs before the transition, and the field Next is its node
	// after the transition. An empty name means that the instance is stopped. The fields NowRole and NextRole are
	// the instance's roles before and after the transition.
	Now, Next         string
	NowRole, NextRole status.Role
	// Verb is the action as shown in a transition summary, such as "Move" or "Restart". It is empty
	// if nothing happens to the instance.
	Verb    string
	Reason  string
	Blocked bool
	pending bool // a start is in progress
}

// outcome returns the outcome of the transition for a primitive.
func (v *view) outcome(r *status.Resource, assigned string) Fate {
	f := Fate{Instance: r.ID, NowRole: status.RoleStopped, pending: r.Is(status.StartPending)}
	if n := r.CurrentNode(); n != nil {
		f.Now, f.NowRole = n.Name, max(r.Role, status.RoleStarted)
	}
	f.Next, f.NextRole = f.Now, f.NowRole
	c := v.changes[r.ID]
	if c == nil {
		if slices.Contains(v.result.Fence, f.Now) { // fencing a node stops all of its resources
			f.Next, f.NextRole = "", status.RoleStopped
		}
		return f
	}
	f.Verb, f.Reason, f.Blocked = c.Verb, c.Reason, c.Blocked
	if c.Blocked {
		return f
	}
	f.NextRole = c.Next
	switch c.Verb {
	case "Start", "Move", "Migrate":
		f.Next = c.To
	case "Promote":
		f.Next = cmp.Or(f.Now, assigned) // a stopped instance is started first
	case "Recover":
		if c.To != "" {
			f.Next = c.To
		} else if assigned != "" {
			f.Next = assigned
		}
	case "Stop":
		f.Next, f.NextRole = "", status.RoleStopped
	}
	return f
}

// A subject is the resource that a question asks about. It is either one primitive or a set of equivalent clone
// instances.
type subject struct {
	name      string // the name by which the user refers to the subject
	anonymous bool   // the instances are interchangeable
	prims     []*sched.ResourceTrace
}

// primitives returns the resource's own trace if it is a primitive, and otherwise the
// traces of its primitive descendants.
func (v *view) primitives(r *status.Resource) []*sched.ResourceTrace {
	if r.Variant == status.Primitive {
		if t := v.trace(r); t != nil {
			return []*sched.ResourceTrace{t}
		}
		return nil
	}
	var out []*sched.ResourceTrace
	for _, k := range r.Children {
		out = append(out, v.primitives(k)...)
	}
	return out
}

// findSubjects looks up the resource name that a question uses, and returns the matching resources. For
// a group, clone or bundle, it returns the members in order.
func (v *view) findSubjects(name string) []subject {
	var found []*status.Resource
	if t := v.byID[name]; t != nil {
		found = v.placementPrimitives(t.Resource)
	} else {
		for _, t := range v.traces {
			if r := t.Resource; r.Variant == status.Primitive &&
				(status.StripInstance(r.ID) == name || r.XMLID() == name || r.HistoryID == name) {
				found = append(found, r)
			}
		}
		if found == nil {
			for _, t := range v.traces { // the name may refer to a cloned group
				if r := t.Resource; status.StripInstance(r.ID) == name {
					found = append(found, v.placementPrimitives(r)...)
				}
			}
		}
	}
	var out []subject
	for _, r := range found {
		out = v.addSubject(out, r)
	}
	return out
}

// placementPrimitives returns the primitives that determine where a resource runs. For a
// bundle, these are the bundle's containers.
func (v *view) placementPrimitives(r *status.Resource) []*status.Resource {
	var out []*status.Resource
	for _, t := range v.primitives(r) {
		if r.Variant == status.BundleVariant && !t.Resource.Is(status.ReplicaContainer) {
			continue
		}
		out = append(out, t.Resource)
	}
	return out
}

func (v *view) addSubject(list []subject, r *status.Resource) []subject {
	t := v.trace(r)
	name, anonymous := r.ID, false
	switch {
	case r.Top(false).IsAnonymousClone():
		name, anonymous = status.StripInstance(r.ID), true
	case r.Parent != nil && r.Parent.Variant == status.BundleVariant: // a replica runs wherever its container does
		return v.addBundle(list, r.Parent)
	}
	for i := range list {
		if list[i].name == name {
			list[i].prims = append(list[i].prims, t)
			return list
		}
	}
	s := subject{name: name, anonymous: anonymous, prims: []*sched.ResourceTrace{t}}
	if anonymous { // include all instances, regardless of which one the question named
		s.prims = nil
		for _, o := range v.traces {
			if o.Resource.Variant == status.Primitive && v.areEquivalent(o.Resource, r) {
				s.prims = append(s.prims, o)
			}
		}
	}
	return append(list, s)
}

// addBundle appends a bundle to the list as a single subject. The bundle's containers are the
// subject's instances.
func (v *view) addBundle(list []subject, b *status.Resource) []subject {
	if slices.ContainsFunc(list, func(s subject) bool { return s.name == b.ID }) {
		return list
	}
	s := subject{name: b.ID, anonymous: true}
	for _, k := range v.placementPrimitives(b) {
		s.prims = append(s.prims, v.trace(k))
	}
	return append(list, s)
}

// replaceWithContainers replaces each listed resource that runs inside a bundle with the containers of that
// bundle. It is used when a question asks about a host node. Only the containers are placed on host nodes; the
// resource inside a container is placed on a guest node.
func (v *view) replaceWithContainers(list []subject) []subject {
	var out []subject
	for _, s := range list {
		if r := s.prims[0].Resource; r.InBundle() {
			out = v.addBundle(out, r.Top(true))
		} else {
			out = append(out, s)
		}
	}
	return out
}

// areEquivalent reports whether two primitives are interchangeable instances of the same resource.
func (v *view) areEquivalent(a, b *status.Resource) bool {
	if a.Is(status.ReplicaContainer) || b.Is(status.ReplicaContainer) {
		return a.Is(status.ReplicaContainer) && b.Is(status.ReplicaContainer) && a.Top(true) == b.Top(true)
	}
	return status.StripInstance(a.ID) == status.StripInstance(b.ID) && a.Top(false) == b.Top(false)
}

// outcomes returns what the transition does to each instance of the queried resource.
func (v *view) outcomes(s *subject) []Fate {
	var out []Fate
	for _, t := range s.prims {
		out = append(out, v.outcome(t.Resource, t.Assigned))
	}
	return out
}

// findSubject looks up the queried resource by name in the result of a what-if scheduler run.
func (v *view) findSubject(name string) *subject {
	list := v.findSubjects(name)
	if len(list) == 0 {
		return nil
	}
	return &list[0]
}

// node returns the named node, or nil.
func (v *view) node(name string) *status.Node {
	i := slices.IndexFunc(v.c.Nodes, func(n *status.Node) bool { return strings.EqualFold(n.Name, name) })
	if i < 0 {
		return nil
	}
	return v.c.Nodes[i]
}

// canRunResources reports whether a node can currently run resources.
func canRunResources(n *status.Node) bool {
	return n != nil && n.Online && !n.Shutdown && !n.Unclean && !n.Standby && !n.Maintenance
}
