// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// Apply applies all edits of the change to a CIB. It returns false if there was nothing to change.
func (c *Change) Apply(cib *etree.Element) bool {
	any := false
	for _, e := range c.Edits {
		any = e.Apply(cib) || any
	}
	return any
}

// Single reports whether the change consists of one edit.
func (c *Change) Single() bool { return len(c.Edits) == 1 }

// suggestChanges returns the changes that would alter the scheduler's decision. It tries four kinds
// of change in this order, and stops at the first kind that works:
//   - single edits that remove a cause
//   - single edits that override all causes
//   - combinations of edits
//   - edits that merely lift a ban, or merely return the resource to managed mode
func (x *search) suggestChanges() []Change {
	edits := x.candidateEdits()
	out := x.trySingleEdits(edits, false)
	if len(out) == 0 {
		out = x.trySingleEdits(x.overrideEdits(), true)
	}
	if len(out) == 0 {
		out = x.tryCombinedEdits(edits)
	}
	if len(out) == 0 && x.goal.aim == aimRun {
		out = x.changesToLiftBan(edits)
	}
	if len(out) == 0 {
		out = x.changesToManage(edits)
	}
	return out
}

// candidateEdits collects the edits that might remove the causes found so far, and returns them without
// duplicates. The least invasive edits come first (see [Edit.invasiveness]). Equally invasive edits are in
// round-robin order: the first edit of each cause, then the second edit of each cause, and so on.
func (x *search) candidateEdits() []Edit {
	var out []Edit
	for rank, more := 0, true; more; rank++ {
		more = false
		for _, f := range x.found {
			if rank < len(f.edits) {
				more = true
				if !slices.Contains(out, f.edits[rank]) {
					out = append(out, f.edits[rank])
				}
			}
		}
	}
	slices.SortStableFunc(out, func(a, b Edit) int { return a.invasiveness() - b.invasiveness() })
	return out
}

// invasiveness returns a number from 0 to 3 that says how invasive an edit is. The number is 0 for repairing the
// cluster's state, 1 for changing a constraint, 2 for changing a setting, and 3 for moving a resource.
func (e Edit) invasiveness() int {
	switch e.Kind {
	case CleanUp, BringUp, GrantTicket, RegainQuorum, SetNodeAttr:
		return 0
	case SetMeta:
		if e.Name == "target-role" && e.Value != "Stopped" || e.Name == "is-managed" && e.Value == "true" ||
			e.Name == "maintenance" {
			return 0
		}
		return 2
	case SetOption:
		if e.Name == "maintenance-mode" || e.Name == "stop-all-resources" {
			return 0
		}
		return 2
	case RemoveConstraint, SetScore, Allow:
		return 1
	case Prefer, Ban, Forget:
		return 3
	}
	return 2
}

func (x *search) trySingleEdits(edits []Edit, override bool) []Change {
	var out []Change
	for _, e := range edits {
		if len(out) >= maxChanges || x.trials >= maxTrials {
			break
		}
		if effect, ok := x.tryEdits(e); ok {
			out = append(out, Change{Edits: []Edit{e}, Effect: effect, Override: override})
		}
	}
	return out
}

// tryCombinedEdits tries several edits at once. If the combination achieves the desired
// outcome, it is reduced to the edits that are necessary.
func (x *search) tryCombinedEdits(edits []Edit) []Change {
	var list []Edit
	for _, f := range x.found {
		if len(f.edits) > 0 && !slices.Contains(list, f.edits[0]) && len(list) < maxCombinedEdits*2 {
			list = append(list, f.edits[0])
		}
	}
	list = append(list, x.overrideEdits()...)
	if len(list) < 2 {
		return nil
	}
	effect, ok := x.tryEdits(list...)
	if !ok {
		return nil
	}
	for i := 0; i < len(list) && len(list) > 1; {
		fewer := slices.Delete(slices.Clone(list), i, i+1)
		if e, ok := x.tryEdits(fewer...); ok {
			list, effect = fewer, e
		} else {
			i++
		}
	}
	if len(list) > maxCombinedEdits {
		return nil
	}
	return []Change{{Edits: list, Effect: effect}}
}

// tryEdits applies edits to a copy of the CIB and runs the scheduler on the copy. It reports whether the result
// meets the goal of the search. The goal does not count as met if the queried resource has a scheduled action that
// can never run.
func (x *search) tryEdits(edits ...Edit) (Effect, bool) {
	v := x.scheduleWithEdits(edits...)
	if v == nil {
		return Effect{}, false
	}
	s := v.findSubject(x.subject.name)
	if s == nil || slices.ContainsFunc(s.prims, func(t *sched.ResourceTrace) bool { return t.Stalled }) {
		return Effect{}, false
	}
	return x.goal.isMet(x.subject.name, v.outcomes(s))
}

func (x *search) scheduleWithEdits(edits ...Edit) *view {
	in := x.in
	in.CIB = document.Clone(x.in.CIB)
	if c := (Change{Edits: edits}); !c.Apply(in.CIB) {
		return nil
	}
	x.trials++
	r, err := sched.Schedule(in)
	if err != nil {
		return nil
	}
	return newView(r)
}

// changesToManage suggests changes that let the cluster manage the queried resource again. Such a change is suggested
// even if it does not affect where the resource runs.
func (x *search) changesToManage(edits []Edit) []Change {
	isManaged := func(s *subject) bool {
		return !slices.ContainsFunc(s.prims,
			func(t *sched.ResourceTrace) bool { return !t.Resource.Is(status.Managed) })
	}
	if isManaged(x.subject) {
		return nil
	}
	var out []Change
	for _, e := range edits {
		if len(out) >= maxChanges || x.trials >= maxTrials {
			break
		}
		v := x.scheduleWithEdits(e)
		if v == nil {
			continue
		}
		if s := v.findSubject(x.subject.name); s != nil && isManaged(s) {
			out = append(out, Change{Edits: []Edit{e}, Effect: Effect{Kind: EffectManaged, Resource: x.subject.name}})
		}
	}
	return out
}

// changesToLiftBan suggests changes for a resource that is banned from the node in the user's question. Each change
// lifts the ban. Such a change is suggested even if the scheduler would still choose another node.
func (x *search) changesToLiftBan(edits []Edit) []Change {
	banned := func(v *view, s *subject) bool {
		for _, t := range s.prims {
			if p := scoreOnNode(t, x.goal.node); p != nil && p.Score >= 0 && p.Available {
				return false
			}
		}
		return true
	}
	if !banned(x.v, x.subject) || x.subject.prims[0].Resource.Is(status.Removed) {
		return nil
	}
	var out []Change
	for _, e := range edits {
		if len(out) >= maxChanges || x.trials >= maxTrials {
			break
		}
		v := x.scheduleWithEdits(e)
		if v == nil {
			continue
		}
		if s := v.findSubject(x.subject.name); s != nil && !banned(v, s) {
			out = append(out, Change{
				Edits:  []Edit{e},
				Effect: Effect{Kind: EffectAllowed, Resource: x.subject.name, Node: x.goal.node},
			})
		}
	}
	return out
}

// overrideEdits returns edits that force the desired outcome regardless of the
// causes. Examples are a ban and a move.
func (x *search) overrideEdits() []Edit {
	r := x.subject.prims[0].Resource
	top := topID(r)
	n := x.goal.node
	switch x.goal.aim {
	case aimLeave:
		return []Edit{
			{Kind: Ban, Resource: top, Node: n},
			{Kind: SetMeta, Resource: configID(r.Top(true)), Name: "target-role", Value: "Stopped"},
		}
	case aimUnpromote:
		return []Edit{
			{Kind: SetMeta, Resource: configID(r.Top(true)), Name: "target-role", Value: "Unpromoted"},
			{Kind: Ban, Resource: top, Node: n},
		}
	case aimKeep:
		return []Edit{
			{Kind: SetMeta, Resource: configID(r.Top(true)), Name: "is-managed", Value: "false"},
			{Kind: Prefer, Resource: top, Node: n},
		}
	case aimRunAny:
		out := []Edit{{Kind: SetMeta, Resource: configID(r.Top(true)), Name: "is-managed", Value: "false"}}
		if n != "" {
			out = append(out, Edit{Kind: Prefer, Resource: top, Node: n})
		}
		return out
	default:
		out := []Edit{{Kind: Prefer, Resource: top, Node: n}}
		for _, f := range x.outcomes {
			if f.Next != "" && f.Next != n && !x.subject.anonymous && len(out) <= maxCombinedEdits {
				out = append(out, Edit{Kind: Ban, Resource: top, Node: f.Next})
			}
		}
		return out
	}
}
