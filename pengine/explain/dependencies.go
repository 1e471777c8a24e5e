// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// dependencies returns the primitives whose absence keeps a primitive from starting or from being promoted.
func (e *Explainer) dependencies(s *subject) []*subject {
	var out []*subject
	own := s.prims[0].Resource
	seen := map[string]bool{}
	add := func(id string, promoted bool) {
		t := e.v.byID[id]
		if t == nil || seen[id] || contains(t.Resource, own) && t.Resource.Variant != status.BundleVariant {
			return
		}
		seen[id] = promoted
		for _, d := range e.v.parts(t.Resource) {
			_, next := e.v.serves(d)
			if d.prims[0] != s.prims[0] && (promoted || !e.v.runsNext(d) || !next && !e.v.lacksOnlyPromotion(d)) {
				out = append(out, d)
			}
		}
	}
	if own.InBundle() && !own.Is(status.ReplicaContainer) {
		add(topID(own), false)
	}
	for _, t := range e.v.withAncestors(s) {
		if t.Unplaced != nil {
			add(t.Unplaced.With, false)
		}
		for _, p := range t.Places {
			for _, step := range p.Steps {
				if step.Kind == sched.CauseElsewhere && step.Score <= -status.Infinity {
					k := e.findConstraint(step.ID)
					add(step.With, k != nil && namesRole(k))
				}
			}
		}
		for _, a := range t.Actions {
			if a.Task == "start" && a.Required && !a.Runnable {
				for _, id := range e.alternativesBefore(t.Resource) {
					add(id, false)
				}
			}
			for _, l := range a.Losses {
				if l.Flag == "runnable" && (a.Task == "start" || a.Task == "promote") {
					add(l.Resource, strings.HasPrefix(l.Task, "promote"))
				}
			}
		}
	}
	return out
}

// alternativesBefore returns the members of each resource set with require-all=false that a resource is ordered after,
// if none of them will run. The scheduler's trace does not name these resources.
func (e *Explainer) alternativesBefore(r *status.Resource) []string {
	var out []string
	for i := range e.constraints {
		k := &e.constraints[i]
		if k.tag != "rsc_order" || !k.mentions(r) {
			continue
		}
		var missing []string
		for set := range document.Children(k.e, "resource_set") {
			if document.ChildWith(set, "resource_ref", "id", r.XMLID()) != nil {
				out = append(out, missing...)
			}
			missing = nil
			if all, ok := value.Bool(document.Get(set, "require-all")); all || !ok {
				continue
			}
			for ref := range document.Children(set, "resource_ref") {
				missing = append(missing, document.ID(ref))
			}
			if slices.ContainsFunc(missing, e.v.willRun) {
				missing = nil
			}
		}
	}
	return out
}

// willRun reports whether the resource with the given ID provides its service after the transition.
func (v *view) willRun(id string) bool {
	r := v.resource(id)
	return r != nil && !slices.ContainsFunc(v.parts(r), func(s *subject) bool { return !v.runsNext(s) })
}

// withAncestors returns the traces of a primitive's instances and of the resources that contain them.
func (v *view) withAncestors(s *subject) []*sched.ResourceTrace {
	var out []*sched.ResourceTrace
	for _, t := range s.prims {
		for ; t != nil && !slices.Contains(out, t); t = v.trace(t.Resource.Parent) {
			out = append(out, t)
		}
	}
	return out
}
