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

// A Plan is what to carry out instead of the former transition.
type Plan struct {
	// Graph is the new graph, without what has to wait and with what is left of
	// the former transition.
	Graph *graph.Graph
	// Running are the actions of Graph that are under way.
	Running []Moved
	// Ledger follows Graph from here on.
	Ledger *Ledger
	// Again reports that a result which came in after [Ledger.Show] contradicts the
	// plan: what it concerns was left out, and the DC is to compute again at once.
	Again bool
	// Held names the sets of resources that have to wait for what is running, each
	// by one of its members.
	Held []string
}

// Moved is a running action that has another id now.
type Moved struct {
	ID     int // in the new graph
	Former int // in the one before
}

// Next makes the plan that replaces the ledger's transition. The graph was computed
// from what the last [Ledger.Show] returned; the document is the CIB, of which only
// the configuration is read. The ledger is of no use afterwards.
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

// next is one call of Next.
type next struct {
	l       *Ledger
	g       *graph.Graph
	rel     *relations
	left    map[*graph.Synapse]bool // what the former transition would still do
	does    map[ident]*graph.Action // what the new graph does
	synapse map[int]*graph.Synapse  // of the new graph, by action
	twins   map[int]*act            // what the former transition has begun of the new graph
	has     map[*act]bool           // that these are in the new graph
	blocked map[string]bool         // sets that keep what they have
	nodes   map[string]bool         // nodes that are being fenced or shut down against the plan
	again   bool
	// migrating has both nodes of each migration that the new graph does not continue.
	migrating map[string]bool
}

// ident is what makes an action of one graph the same as one of another. The
// operation key is not enough: an instance of a clone has another one as soon as it
// has a history.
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

// decide finds the sets in which the new graph cannot go on from what is running.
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
		// A node that is dead too early does no harm.
		if !fencing(a) && !n.reached(n.synapse[a.ID], map[int]bool{}) {
			n.block(n.twins[a.ID])
		}
	}
	for _, a := range n.l.acts { // any order: each action on its own
		target := a.src.Attr("CRM_meta_migrate_target")
		if target != "" && a.unseen && n.isBlocked(a.src) {
			n.migrating[target] = true
			n.migrating[a.src.Attr("CRM_meta_migrate_source")] = true
		}
	}
}

// block lets the sets that an action touches keep what they have.
func (n *next) block(a *act) {
	n.again = n.again || a.state >= Done
	for _, s := range n.rel.sets(a.src) {
		n.blocked[s] = true
	}
	if a.src.Primitive == nil {
		n.nodes[a.src.OnNode] = true
	}
}

// isBlocked reports whether an action touches a set that keeps what it has.
func (n *next) isBlocked(a *graph.Action) bool {
	return a.Primitive == nil && n.nodes[a.OnNode] || slices.ContainsFunc(n.rel.sets(a), func(s string) bool { return n.blocked[s] })
}

// adopts reports whether the new graph goes on from a running action of the former
// one.
func (n *next) adopts(a *act) bool {
	return a.state == Running && n.has[a] && (fencing(a.src) || !n.isBlocked(a.src))
}

// goesOn reports whether an action of the new graph is under way.
func (n *next) goesOn(a *graph.Action) bool { return n.twins[a.ID] != nil && n.adopts(n.twins[a.ID]) }

// keeps reports whether an action of the former transition goes on as it was begun.
func (n *next) keeps(a *act) bool {
	switch {
	case a.src.Kind == graph.PseudoEvent || !n.left[a.syn] || a.state >= Done || n.adopts(a):
		return false
	case fencing(a.src):
		return a.state == Running
	}
	return n.isBlocked(a.src)
}

// sameWork reports whether two actions have the same parameters. What is notified of
// an operation does not matter to the operation itself, nor does the number of an
// instance that has no identity of its own: the next plan may count them otherwise.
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

// reached reports whether all inputs of a synapse of the new graph are done: by
// actions that ended meanwhile, or as mere points in the order. Seen has the points
// that are being looked at.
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
		// Whatever else happens to the node, fencing need not wait for it.
		return n.runs(a.OnNode, func(o *act) bool { return fencing(o.src) && n.keeps(o) })
	case isProbe(a) && n.runs(a.OnNode, func(o *act) bool { return fencing(o.src) }):
		// The node has returned while it is being fenced. The DC has to learn what it runs, or it must fence
		// the node again if the device ends the new boot.
		return n.isBlocked(a)
	case a.Operation == "do_shutdown":
		return n.isBlocked(a) || n.migrating[a.OnNode] || n.runs(a.OnNode, n.keeps)
	case a.Operation == "stop" && a.Primitive != nil && n.migrating[a.Primitive.ID]:
		return true // the connection of a remote node is to that node what a shutdown is to others
	}
	return n.nodes[a.OnNode] || n.isBlocked(a)
}

// runs reports whether an action like this is running on a node.
func (n *next) runs(node string, like func(*act) bool) bool {
	for _, a := range n.l.acts {
		if a.state == Running && a.src.OnNode == node && like(a) {
			return true
		}
	}
	return false
}
