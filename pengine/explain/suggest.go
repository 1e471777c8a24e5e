// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain

import (
	"slices"
	"strings"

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
//   - single edits that remove a cause, beginning with repairs
//   - single edits that override all causes
//   - combinations of edits
//   - edits that merely lift a ban, or merely return the resource to managed mode
func (x *search) suggestChanges() []Change {
	if x.verdict.condition == Down && (x.verdict.root != x.verdict.part || x.v.lacksOnlyPromotion(x.verdict.root)) {
		return x.suggestRepairs()
	}
	edits := x.candidateEdits(x.found)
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

// suggestRepairs returns the changes for a resource that waits for a broken dependency or has no promoted instance.
// Detaching the resource from its dependency, or forcing a promotion, could make it work on missing or outdated data.
// The changes therefore only repair the root cause, or let the dependency run on a node from which it is banned.
func (x *search) suggestRepairs() []Change {
	root := x.verdict.root
	unpromoted := x.v.lacksOnlyPromotion(root)
	edits := slices.DeleteFunc(x.candidateEdits(x.found), func(e Edit) bool {
		k := x.findConstraint(e.ID)
		return !e.Repairs() && !e.clearsBan() && (unpromoted || k == nil || k.tag != "rsc_location")
	})
	out := x.trySingleEdits(edits, false)
	if len(out) > 0 && out[0].Edits[0].Repairs() || unpromoted {
		return out
	}
	// The resource may need more than one transition, for example because the dependency must start before it can be
	// promoted. A repair is worth suggesting if it starts the dependency.
	y := &search{Explainer: x.Explainer, subject: root, goal: goal{aim: aimRunAny}, trials: x.trials}
	for _, c := range y.trySingleEdits(edits, false) {
		if !slices.ContainsFunc(out, func(o Change) bool { return o.Edits[0] == c.Edits[0] }) {
			out = append(out, c)
		}
	}
	x.trials = y.trials
	slices.SortStableFunc(out, func(a, b Change) int { return a.Edits[0].invasiveness() - b.Edits[0].invasiveness() })
	return out[:min(len(out), maxChanges)]
}

// keepOnlyRepairs drops the edits of a finding that could force the promotion of an instance with outdated data.
func (f *finding) keepOnlyRepairs() {
	f.edits = slices.DeleteFunc(f.edits, func(e Edit) bool { return !e.Repairs() })
}

// Repairs reports whether the edit restores normal operation: it clears failures, brings back a node or quorum, or
// ends a deliberate stop, standby or maintenance. Granting a ticket is not a repair, because another site may hold it.
func (e Edit) Repairs() bool {
	return e.invasiveness() == 0 && e.Kind != GrantTicket &&
		(e.Kind != SetNodeAttr || e.Name == "standby" || e.Name == "maintenance")
}

// clearsBan reports whether the edit removes a constraint that a move or ban command has left behind.
func (e Edit) clearsBan() bool { return e.Kind == RemoveConstraint && strings.HasPrefix(e.ID, "cli-") }

// candidateEdits collects the edits that might remove the causes found so far, and returns them without
// duplicates. The least invasive edits come first (see [Edit.invasiveness]). Equally invasive edits are in
// round-robin order: the first edit of each cause, then the second edit of each cause, and so on.
//
// If a resource runs nowhere and has failed on several nodes, one cleanup on all nodes replaces those on single nodes.
func (x *search) candidateEdits(found []finding) []Edit {
	var out []Edit
	for rank, more := 0, true; more; rank++ {
		more = false
		for _, f := range found {
			if rank < len(f.edits) {
				more = true
				if e := x.widenCleanup(f.edits[rank], found); !slices.Contains(out, e) {
					out = append(out, e)
				}
			}
		}
	}
	slices.SortStableFunc(out, func(a, b Edit) int { return a.invasiveness() - b.invasiveness() })
	return out
}

// widenCleanup turns a cleanup on one node into a cleanup on all nodes, if the subject runs nowhere and the findings
// have failures of the same resource on another node. It returns any other edit unchanged.
func (x *search) widenCleanup(e Edit, found []finding) Edit {
	if e.Kind == CleanUp && x.verdict.root != nil &&
		slices.ContainsFunc(found, func(f finding) bool { return f.failed == e.Resource && f.Node != e.Node }) {
		e.Node = ""
	}
	return e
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
