// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package machine

import (
	"iter"
	"slices"

	"github.com/quorate/quorate/transition/graph"
)

// A lane groups the synapses that are subject to the same concurrency limits. If the first
// synapse in a lane cannot fire, the rest of the lane can be skipped. As a result, the
// cost of handling a result does not depend on the number of waiting probes.
type lane struct {
	kind     graph.Kind
	node     string // the node whose limit applies
	priority int
	alone    int // nonzero and unique for a synapse that needs its own lane
}

func laneOf(s *graph.Synapse, order int) lane {
	if len(s.Actions) == 1 {
		switch a := s.Actions[0]; {
		case a.Kind != graph.RscOp || a.OfConnection():
			return lane{kind: a.Kind, priority: s.Priority}
		case !isMigration(a):
			return lane{kind: a.Kind, node: a.OnNode, priority: s.Priority}
		}
	}
	return lane{alone: order + 1}
}

// ready holds the unfired synapses whose inputs have completed. Each lane is sorted in graph order.
type ready map[lane][]*synapse

func (r ready) find(s *synapse) (at int, found bool) {
	return slices.BinarySearchFunc(r[s.lane], s, func(a, b *synapse) int { return a.order - b.order })
}

func (r ready) add(s *synapse) {
	at, _ := r.find(s)
	r[s.lane] = slices.Insert(r[s.lane], at, s)
}

func (r ready) remove(s *synapse) {
	switch at, found := r.find(s); {
	case !found:
	case len(r[s.lane]) == 1:
		delete(r, s.lane)
	case at == 0:
		r[s.lane] = r[s.lane][1:]
	default:
		r[s.lane] = slices.Delete(r[s.lane], at, at+1)
	}
}

// Method firing iterates over the ready synapses in graph order, and yields those that
// the concurrency limits allow. Once a limit holds a synapse back, the rest of that
// synapse's lane is skipped in this iteration.
func (r ready) firing(may func(*synapse) bool) iter.Seq[*synapse] {
	var lanes [][]*synapse
	for _, l := range r {
		if may(l[0]) {
			lanes = append(lanes, slices.Clone(l))
		}
	}
	byFirst := func(a, b []*synapse) int { return a[0].order - b[0].order }
	slices.SortFunc(lanes, byFirst)
	return func(yield func(*synapse) bool) {
		for len(lanes) > 0 {
			l := lanes[0]
			lanes = lanes[1:]
			if !may(l[0]) {
				continue
			}
			if !yield(l[0]) {
				return
			}
			l = l[1:]
			if len(l) > 0 {
				at, _ := slices.BinarySearchFunc(lanes, l, byFirst)
				lanes = slices.Insert(lanes, at, l)
			}
		}
	}
}
