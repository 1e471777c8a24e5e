// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replan

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/transition/graph"
)

// infinity is the priority of the synapses that still fire after an abort.
const infinity = 1000000

// remainingSynapses returns the synapses that the transition would still execute after an
// abort:
//
//   - the synapses of all running actions;
//   - the pseudo events that follow running or completed actions;
//   - the notifications that follow running or completed actions, if their
//     priority is infinite.
func (l *Ledger) remainingSynapses() map[*graph.Synapse]bool {
	most := len(l.graph.Synapses)
	left := map[*graph.Synapse]bool{}
	waits := make(map[*graph.Synapse]int, most)
	after := make(map[int][]*graph.Synapse, most)
	var ready []*graph.Synapse
	for _, s := range l.graph.Synapses {
		for _, in := range s.Inputs {
			after[in.ActionID] = append(after[in.ActionID], s)
		}
		waits[s] = len(s.Inputs)
		if waits[s] == 0 || slices.ContainsFunc(s.Actions, func(a *graph.Action) bool { return l.acts[a.ID].state != Waiting }) {
			ready = append(ready, s)
		}
	}
	seen := make(map[*graph.Synapse]bool, most)
	for len(ready) > 0 {
		s := ready[0]
		ready = ready[1:]
		if seen[s] {
			continue
		}
		seen[s] = true
		for _, a := range s.Actions {
			st := l.acts[a.ID].state
			if st == Waiting && a.Kind != graph.PseudoEvent && (a.Operation != "notify" || s.Priority < infinity) {
				continue
			}
			left[s] = left[s] || st < Done
			for _, then := range after[a.ID] {
				if st == Failed && then.Priority < infinity {
					continue
				}
				waits[then]--
				if waits[then] == 0 {
					ready = append(ready, then)
				}
			}
		}
	}
	return left
}

// OwesNotifications reports whether a notification is running, or would still be sent if the transition were aborted.
func (l *Ledger) OwesNotifications() bool {
	for s, remains := range l.remainingSynapses() { // any order: one match is enough
		if remains && slices.ContainsFunc(s.Actions, func(a *graph.Action) bool { return a.Kind == graph.RscOp && a.Operation == "notify" }) {
			return true
		}
	}
	return false
}

// merge builds the plan from the new graph and the remaining actions of the previous transition.
func (n *planner) merge() *Plan {
	p := &Plan{Again: n.again, Held: slices.Sorted(maps.Keys(n.blocked))}
	out := &graph.Graph{Attributes: n.g.Attributes}
	moved := map[int]int{}
	m := merger{n: n, out: out, ids: moved, next: 1, synapses: len(n.g.Synapses), over: map[*trackedAction]bool{}}
	for _, s := range n.g.Synapses {
		m.synapses = max(m.synapses, s.ID+1)
		for _, a := range s.Actions {
			m.next = max(m.next, a.ID+1)
		}
	}
	for id, a := range n.counterparts {
		if n.isAdopted(a) {
			moved[a.src.ID] = id
		}
	}
	for _, s := range n.l.graph.Synapses {
		if slices.ContainsFunc(s.Actions, func(a *graph.Action) bool { return n.isCarriedOver(n.l.acts[a.ID]) }) {
			m.carryOver(s)
		}
	}
	m.copyNewActions()
	p.Graph, p.Ledger = out, NewLedger(out)
	for _, old := range slices.Sorted(maps.Keys(moved)) {
		was, is := n.l.acts[old], p.Ledger.acts[moved[old]]
		if was.state == Running && is != nil {
			is.state, is.key, is.previousEntry, is.outcomeUnknown = Running, was.key, was.previousEntry, true
			p.Ledger.keys[was.key] = moved[old]
			p.Running = append(p.Running, Moved{ID: moved[old], Former: old})
		}
	}
	p.Ledger.countUnfinished(m.carried, n.rel)
	return p
}

// countUnfinished counts the previous transition's unfinished actions, with one counter for each
// set of related resources. A set gets no new actions until its counter drops to zero.
func (l *Ledger) countUnfinished(ids []int, rel *relations) {
	index := map[string]int{}
	for _, id := range ids {
		a := l.acts[id]
		if a.src.Kind == graph.PseudoEvent {
			continue
		}
		name := "node " + a.src.OnNode
		if a.src.Primitive != nil {
			name = rel.setOf(a.src.Primitive.ID)
		}
		if index[name] == 0 {
			l.unfinishedBySet = append(l.unfinishedBySet, 0)
			index[name] = len(l.unfinishedBySet)
		}
		a.set = index[name]
		l.unfinishedBySet[a.set-1]++
	}
}

// A merger builds a plan's graph by combining the new graph with the unfinished actions of the
// previous transition.
type merger struct {
	n        *planner
	out      *graph.Graph
	ids      map[int]int // old action ID to new action ID, for the actions that the new graph takes over
	next     int         // the next unused action ID
	synapses int         // the next unused synapse ID
	carried  []int
	over     map[*trackedAction]bool // the results of isOver for pseudo events
}

// carryOver copies one of the previous transition's synapses into the plan. It also copies the unfinished synapses that
// this synapse waits for.
func (m *merger) carryOver(s *graph.Synapse) {
	c := &graph.Synapse{ID: m.synapses, Priority: s.Priority}
	m.synapses++
	running := false
	for _, a := range s.Actions {
		if _, done := m.ids[a.ID]; done {
			return
		}
		running = running || m.n.l.acts[a.ID].state == Running
		copied := *a
		copied.ID = m.next
		m.next++
		m.ids[a.ID] = copied.ID
		m.carried = append(m.carried, copied.ID)
		c.Actions = append(c.Actions, &copied)
	}
	for _, in := range s.Inputs {
		from := m.n.l.acts[in.ActionID]
		if running || m.isOver(from) {
			continue
		}
		m.carryOver(from.syn)
		in.ActionID = m.ids[in.ActionID]
		c.Inputs = append(c.Inputs, in)
	}
	m.out.Synapses = append(m.out.Synapses, c)
}

// isOver reports whether an action of the previous transition has ended. The ledger does not track pseudo events, so
// such an event is over when all of its inputs are. It must not be copied then, because the DC would act on it again.
func (m *merger) isOver(a *trackedAction) bool {
	if a.src.Kind != graph.PseudoEvent {
		return a.state >= Done
	}
	if _, seen := m.over[a]; !seen {
		m.over[a] = false // This ends the recursion if pseudo events form a cycle.
		m.over[a] = !slices.ContainsFunc(a.syn.Inputs, func(in graph.Input) bool { return !m.isOver(m.n.l.acts[in.ActionID]) })
	}
	return m.over[a]
}

// copyNewActions copies the actions of the new graph into the plan. It omits two kinds of
// action:
//
//   - actions that must wait for a later plan, and all actions that depend on them;
//   - actions that completed while the scheduler was running. The new graph
//     contains these only because the scheduler did not see their results.
func (m *merger) copyNewActions() {
	n := m.n
	out := map[int]bool{} // the actions that are deferred to a later plan
	after := make(map[int][]*graph.Synapse, len(n.g.Synapses))
	var ids []int
	drop := func(s *graph.Synapse) {
		for _, a := range s.Actions {
			if !out[a.ID] {
				out[a.ID] = true
				ids = append(ids, a.ID)
			}
		}
	}
	done := func(id int) bool { return n.counterparts[id] != nil && n.counterparts[id].state == Done }
	for _, s := range n.g.Synapses {
		for _, in := range s.Inputs {
			after[in.ActionID] = append(after[in.ActionID], s)
		}
		if slices.ContainsFunc(s.Actions, func(a *graph.Action) bool { return !done(a.ID) && n.mustWait(a) }) {
			drop(s)
		}
	}
	for len(ids) > 0 {
		id := ids[0]
		ids = ids[1:]
		for _, s := range after[id] {
			if !slices.ContainsFunc(s.Actions, n.isAlreadyRunning) {
				drop(s)
			}
		}
	}
	for _, s := range n.g.Synapses {
		if slices.ContainsFunc(s.Actions, func(a *graph.Action) bool { return out[a.ID] || done(a.ID) }) {
			continue
		}
		c := *s
		c.Inputs = slices.DeleteFunc(slices.Clone(s.Inputs), func(in graph.Input) bool { return out[in.ActionID] || done(in.ActionID) })
		m.out.Synapses = append(m.out.Synapses, &c)
	}
}
