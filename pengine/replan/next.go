// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replan

import (
	"maps"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/transition/graph"
)

// A Plan replaces the former transition.
type Plan struct {
	// Graph contains the actions of the new graph, except those that have to wait for
	// another plan. It also contains the remaining actions of the former transition.
	Graph *graph.Graph
	// Running lists the actions of Graph that are already running.
	Running []Moved
	// Ledger tracks the execution of Graph.
	Ledger *Ledger
	// The Again field tells the DC to rerun the scheduler at once. It is set if a result
	// arrived after [Ledger.Show] and contradicts the new graph. The affected actions are
	// omitted from Graph.
	Again bool
	// Held lists the sets of related resources that have to wait for running actions. Each set is
	// represented by the name of one member.
	Held []string
}

// Moved maps the ID of a running action in the former graph to its ID in the new one.
type Moved struct {
	ID     int // the ID in the new graph
	Former int // the ID in the former graph
}

// Next returns the plan that replaces the ledger's transition. The graph g must have been computed from
// the result of the last [Ledger.Show]. Only the configuration section of cib is read. The ledger must not
// be used afterward.
func (l *Ledger) Next(cib *etree.Element, g *graph.Graph) *Plan {
	n := &next{
		l: l, g: g, rel: relate(cib), left: l.leftover(), does: make(map[ident]*graph.Action, len(g.Synapses)), synapse: make(map[int]*graph.Synapse, len(g.Synapses)),
		twins: map[int]*act{}, has: map[*act]bool{}, blocked: map[string]bool{}, nodes: map[string]bool{},
		migrating: map[string]bool{},
	}
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			n.synapse[a.ID] = s
			if a.Kind != graph.PseudoEvent {
				n.does[identOf(a)] = a
			}
		}
	}
	n.decide()
	return n.merge()
}

// The next type holds the state of one call to [Ledger.Next].
type next struct {
	l       *Ledger
	g       *graph.Graph
	rel     *relations
	left    map[*graph.Synapse]bool // the synapses that the former transition would still execute
	does    map[ident]*graph.Action // the actions of the new graph, by identity
	synapse map[int]*graph.Synapse  // the synapses of the new graph, by action ID
	twins   map[int]*act            // fired actions of the former transition, by their ID in the new graph
	has     map[*act]bool           // the actions that are values in the twins map
	blocked map[string]bool         // the sets of related resources that get no new actions
	nodes   map[string]bool         // nodes whose running fencing or shutdown contradicts the new graph
	again   bool
	// Field migrating lists the source and target nodes of migrations that are left
	// out of the new graph.
	migrating map[string]bool
}

// An ident identifies an action across graphs. The operation key cannot serve this
// purpose: a clone instance's key changes once the instance has an operation history.
type ident struct {
	kind                          graph.Kind
	operation, resource, node     string
	interval, about, notification string
}

func identOf(a *graph.Action) ident {
	id := ident{
		kind: a.Kind, operation: a.Operation, node: a.OnNode, interval: a.Attr("CRM_meta_interval"),
		about: a.Attr("CRM_meta_operation") + a.Attr("CRM_meta_op"), notification: a.Attr("CRM_meta_notify_type") + a.Attr("CRM_meta_notify_operation"),
	}
	if a.Primitive != nil {
		id.resource = a.Primitive.ID
	}
	return id
}

// decide determines which sets of related resources get no new actions. These are the sets
// whose running actions do not fit into the new graph.
func (n *next) decide() {
	var begun []*graph.Action
	for _, s := range n.l.graph.Synapses {
		for _, src := range s.Actions {
			a := n.l.acts[src.ID]
			if src.Kind == graph.PseudoEvent || a.state == Waiting && !n.left[s] || a.state != Waiting && !a.unseen {
				continue
			}
			same := n.does[identOf(src)]
			if same == nil || a.state == Failed || a.state != Waiting && !sameWork(src, same) {
				n.block(a)
			} else if a.state != Waiting {
				n.twins[same.ID], n.has[a] = a, true
				begun = append(begun, same)
			}
		}
	}
	for _, a := range begun {
		// Fencing is exempt from this check, because fencing a node earlier than planned
		// does no harm.
		if !fencing(a) && !n.reached(n.synapse[a.ID], map[int]bool{}) {
			n.block(n.twins[a.ID])
		}
	}
	for _, a := range n.l.acts { // the order is irrelevant
		target := a.src.Attr("CRM_meta_migrate_target")
		if target != "" && a.unseen && n.isBlocked(a.src) {
			n.migrating[target] = true
			n.migrating[a.src.Attr("CRM_meta_migrate_source")] = true
		}
	}
}

// block prevents new actions for the sets of related resources that the given action
// affects.
func (n *next) block(a *act) {
	n.again = n.again || a.state >= Done
	for _, s := range n.rel.sets(a.src) {
		n.blocked[s] = true
	}
	if a.src.Primitive == nil {
		n.nodes[a.src.OnNode] = true
	}
}

// isBlocked reports whether an action affects a set of related resources, or a node, that
// must not get new actions.
func (n *next) isBlocked(a *graph.Action) bool {
	return a.Primitive == nil && n.nodes[a.OnNode] || slices.ContainsFunc(n.rel.sets(a), func(s string) bool { return n.blocked[s] })
}

// adopts reports whether the new graph takes over a running action of the former graph.
func (n *next) adopts(a *act) bool {
	return a.state == Running && n.has[a] && (fencing(a.src) || !n.isBlocked(a.src))
}

// goesOn reports whether an action of the new graph is already running.
func (n *next) goesOn(a *graph.Action) bool { return n.twins[a.ID] != nil && n.adopts(n.twins[a.ID]) }

// Method keeps reports whether an action from the former transition continues without
// being part of the new graph.
func (n *next) keeps(a *act) bool {
	switch {
	case a.src.Kind == graph.PseudoEvent || !n.left[a.syn] || a.state >= Done || n.adopts(a):
		return false
	case fencing(a.src):
		return a.state == Running
	}
	return n.isBlocked(a.src)
}

// sameWork reports whether two actions have the same parameters. It ignores notification data, except in a
// notify action. It also ignores the instance number, because the next plan may number the instances of an
// anonymous clone differently.
func sameWork(a, b *graph.Action) bool { return maps.Equal(params(a), params(b)) }

func params(a *graph.Action) map[string]string {
	m := a.Parameters()
	delete(m, "CRM_meta_clone")
	if a.Operation != "notify" {
		maps.DeleteFunc(m, func(k, _ string) bool { return strings.HasPrefix(k, "CRM_meta_notify") })
	}
	return m
}

func fencing(a *graph.Action) bool { return a.Operation == "stonith" }

// reached reports whether all inputs of a synapse of the new graph are satisfied. An input
// is satisfied if its action has completed since the graph was computed, or if it is a
// pseudo event whose own inputs are satisfied. The argument seen holds the pseudo events
// on the current search path.
func (n *next) reached(s *graph.Synapse, seen map[int]bool) bool {
	for _, in := range s.Inputs {
		if a := n.twins[in.ActionID]; a != nil && a.state == Done {
			continue
		}
		from := n.synapse[in.ActionID]
		if from == nil || seen[in.ActionID] || from.Actions[0].Kind != graph.PseudoEvent {
			return false
		}
		seen[in.ActionID] = true
		if !n.reached(from, seen) {
			return false
		}
		delete(seen, in.ActionID)
	}
	return true
}

// waits reports whether an action of the new graph has to wait for another plan.
func (n *next) waits(a *graph.Action) bool {
	switch {
	case a.Kind == graph.PseudoEvent || n.goesOn(a):
		return false
	case fencing(a):
		// A fencing action waits only for another fencing action against the same node.
		return n.runs(a.OnNode, func(o *act) bool { return fencing(o.src) && n.keeps(o) })
	case isProbe(a) && n.runs(a.OnNode, func(o *act) bool { return fencing(o.src) }):
		// The node rejoined while it was being fenced. Probe it without waiting for the
		// fencing to end, so that the DC learns which resources run there. The fence
		// device may still take the node down. Without the probe results, the DC would
		// then have to fence the node a second time.
		return n.isBlocked(a)
	case a.Operation == "do_shutdown":
		return n.isBlocked(a) || n.migrating[a.OnNode] || n.runs(a.OnNode, n.keeps)
	case a.Operation == "stop" && a.Primitive != nil && n.migrating[a.Primitive.ID]:
		return true // stopping the connection is the equivalent of a shutdown for a remote node
	}
	return n.nodes[a.OnNode] || n.isBlocked(a)
}

// Method runs reports whether any running action on the node satisfies the given
// predicate.
func (n *next) runs(node string, like func(*act) bool) bool {
	for _, a := range n.l.acts {
		if a.state == Running && a.src.OnNode == node && like(a) {
			return true
		}
	}
	return false
}
