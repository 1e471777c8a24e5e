// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain

import (
	"strconv"

	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// checkCloneMax records clone-max as a cause if all instances of the clone are already
// assigned.
func (x *search) checkCloneMax(t *sched.ResourceTrace, depth int) {
	r := t.Resource
	top := r.Top(false)
	if top.Variant != status.Clone || depth > 0 && x.verdict.root != nil || // the root cause is already known
		t.Assigned != "" && !r.Is(status.Unique) && depth == 0 && len(x.subject.prims) == 1 {
		return
	}
	placed := 0
	for _, k := range top.Children {
		if x.runsSomewhere(k) {
			placed++
		}
	}
	if placed < top.CloneMax && placed < len(top.Children) {
		return
	}
	x.add(finding{
		Kind: string(sched.CauseInstances), ID: "clone-max", With: top.ID,
		Text: "clone-max limits " + top.ID + " to " + strconv.Itoa(placed) + " instance(s), " +
			"which are already assigned to nodes",
		edits: x.limitEdits(top),
	})
}

func (x *search) runsSomewhere(r *status.Resource) bool {
	for _, t := range x.v.primitives(r) {
		if t.Assigned != "" {
			return true
		}
	}
	return false
}

// checkCloneNodeMax records clone-node-max as a cause if the node already has the maximum number of
// instances.
func (x *search) checkCloneNodeMax(t *sched.ResourceTrace, node string) {
	top := t.Resource.Top(false)
	count := 0
	for _, o := range x.v.primitives(top) {
		if o.Assigned == node && o != t && (o.Resource.Parent == top || x.v.areEquivalent(o.Resource, t.Resource)) {
			count++
		}
	}
	if top.Variant != status.Clone || count < top.CloneNodeMax {
		return
	}
	f := finding{
		Kind: string(sched.CauseInstances), Node: node, ID: "clone-node-max", With: top.ID,
		Text: node + ": " + top.ID + " has reached clone-node-max (instances on this node: " + strconv.Itoa(count) +
			")",
	}
	if top.Is(status.Unique) {
		f.edits = []Edit{
			{Kind: SetMeta, Resource: configID(top), Name: "clone-node-max", Value: strconv.Itoa(top.CloneNodeMax + 1)},
		}
	}
	x.add(f)
}

func (x *search) limitEdits(top *status.Resource) []Edit {
	e := Edit{Kind: SetMeta, Resource: configID(top), Name: "clone-max", Value: strconv.Itoa(top.CloneMax + 1)}
	if !top.Is(status.Unique) { // omit clone-node-max: raising it would make the clone globally unique
		return []Edit{e}
	}
	return []Edit{
		e,
		{Kind: SetMeta, Resource: configID(top), Name: "clone-node-max", Value: strconv.Itoa(top.CloneNodeMax + 1)},
	}
}
