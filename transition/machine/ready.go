// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package machine

import (
	"iter"
	"slices"

	"github.com/quorate/quorate/transition/graph"
)

// A limitGroup identifies a set of synapses that are subject to the same concurrency limits. If a limit keeps the first
// synapse of a group from firing, the machine can skip the rest of the group. As a result, the machine handles each
// action result quickly, no matter how many probes are waiting to fire.
type limitGroup struct {
	kind     graph.Kind
	node     string // the node whose limit applies
	priority int
	recurs   bool // see [isRecurring]
	uniqueID int  // nonzero and unique if the synapse is the only member of its group
}

func limitGroupOf(s *graph.Synapse, order int) limitGroup {
	if len(s.Actions) == 1 {
		switch a := s.Actions[0]; {
		case a.FencesGuest(): // No limit applies, so the action must not queue behind others.
		case a.Kind != graph.RscOp || a.OfConnection():
			return limitGroup{kind: a.Kind, priority: s.Priority}
		case !isMigration(a):
			return limitGroup{kind: a.Kind, node: a.OnNode, priority: s.Priority, recurs: isRecurring(a)}
		}
	}
	return limitGroup{uniqueID: order + 1}
}

// readyQueue holds the unfired synapses whose inputs have completed. They are grouped by the
// concurrency limits that apply to them, and each group is sorted in graph order.
type readyQueue map[limitGroup][]*synapse

func (r readyQueue) find(s *synapse) (at int, found bool) {
	return slices.BinarySearchFunc(r[s.group], s, func(a, b *synapse) int { return a.order - b.order })
}

func (r readyQueue) add(s *synapse) {
	at, _ := r.find(s)
	r[s.group] = slices.Insert(r[s.group], at, s)
}

func (r readyQueue) remove(s *synapse) {
	switch at, found := r.find(s); {
	case !found:
	case len(r[s.group]) == 1:
		delete(r, s.group)
	case at == 0:
		r[s.group] = r[s.group][1:]
	default:
		r[s.group] = slices.Delete(r[s.group], at, at+1)
	}
}

// fireable yields the ready synapses that the concurrency limits allow, in graph order. Once a
// limit blocks one synapse, the iteration skips all other synapses that have the same limits.
func (r readyQueue) fireable(may func(*synapse) bool) iter.Seq[*synapse] {
	var groups [][]*synapse
	for _, l := range r {
		if may(l[0]) {
			groups = append(groups, slices.Clone(l))
		}
	}
	byFirst := func(a, b []*synapse) int { return a[0].order - b[0].order }
	slices.SortFunc(groups, byFirst)
	return func(yield func(*synapse) bool) {
		for len(groups) > 0 {
			l := groups[0]
			groups = groups[1:]
			if !may(l[0]) {
				continue
			}
			if !yield(l[0]) {
				return
			}
			l = l[1:]
			if len(l) > 0 {
				at, _ := slices.BinarySearchFunc(groups, l, byFirst)
				groups = slices.Insert(groups, at, l)
			}
		}
	}
}
