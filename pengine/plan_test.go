// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengine_test

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// A constraintModel holds the constraints that the invariants check. It is parsed
// independently of the scheduler.
type constraintModel struct {
	bans            map[string]map[string]bool // by resource ID and node name
	colocations     []pairConstraint           // colocations: resource a must run on the same node as resource b
	antiColocations []pairConstraint
	orders          []pairConstraint // orderings: resource b must start after resource a
	tickets         map[string][]string
	startNodes      map[string][]string // maps a resource's history ID to the nodes where the graph starts it
	promoting       map[string][]string
	leaving         map[placement]bool
	migrated        map[placement]bool
}

// A pairConstraint is a constraint between two resources, which are identified by their IDs.
type pairConstraint struct {
	id, a, b     string
	attr         string
	aRole, bRole string // for colocations
	aTask, bTask string // for orders
	oneWay       bool
	again        bool // another ordering exists between the same two resources
	sameNode     bool // a and b are members of a cloned group, so the constraint applies per node
}

func readConstraints(w *walk) *constraintModel {
	p := &constraintModel{
		bans:       map[string]map[string]bool{},
		tickets:    map[string][]string{},
		startNodes: map[string][]string{},
		promoting:  map[string][]string{},
		leaving:    map[placement]bool{},
		migrated:   map[placement]bool{},
	}
	for e := range document.Children(document.At(w.before.Root, "configuration", "constraints"), "") {
		switch e.Tag {
		case "rsc_location":
			if id, node := document.Get(e, "rsc"), document.Get(e, "node"); document.Get(e, "score") == "-INFINITY" &&
				document.Get(e, "role") == "" && node != "" {
				if p.bans[id] == nil {
					p.bans[id] = map[string]bool{}
				}
				p.bans[id][node] = true
			}
		case "rsc_ticket":
			if t := document.Get(e, "ticket"); document.Get(e, "rsc-role") == "" {
				p.tickets[document.Get(e, "rsc")] = append(p.tickets[document.Get(e, "rsc")], t)
			}
		case "rsc_colocation":
			p.parseColocation(e)
		case "rsc_order":
			p.parseOrder(e)
		}
	}
	for i, o := range p.orders {
		for j, x := range p.orders {
			p.orders[i].again = p.orders[i].again || i != j && o.a == x.a && o.b == x.b
		}
	}
	p.orders = slices.DeleteFunc(p.orders, func(o pairConstraint) bool { return o.again || o.id == "" })
	for _, top := range w.c.Resources {
		p.addGroupConstraints(top)
	}
	for _, s := range w.g.Synapses {
		for _, a := range s.Actions {
			r := w.resource(a)
			if a.Kind != graph.RscOp || r == nil {
				continue
			}
			switch a.Operation {
			case "start", "migrate_from":
				p.migrated[placement{historyName(r), a.OnNode}] = a.Operation == "migrate_from"
				p.startNodes[historyName(r)] = append(p.startNodes[historyName(r)], a.OnNode)
			case "stop":
				p.leaving[placement{historyName(r), a.OnNode}] = true
			case "promote":
				p.promoting[historyName(r)] = append(p.promoting[historyName(r)], a.OnNode)
			}
		}
	}
	return p
}

// consecutivePairs returns the pairs of consecutive members in each sequential resource set.
func consecutivePairs(e *etree.Element) (out [][2]string) {
	for s := range document.Children(e, "resource_set") {
		if document.Get(s, "sequential") == "false" {
			continue
		}
		last := ""
		for ref := range document.Children(s, "resource_ref") {
			if last != "" {
				out = append(out, [2]string{last, document.ID(ref)})
			}
			last = document.ID(ref)
		}
	}
	return out
}

func (p *constraintModel) parseColocation(e *etree.Element) {
	c := pairConstraint{
		id: document.ID(e), a: document.Get(e, "rsc"), b: document.Get(e, "with-rsc"), attr: document.Get(e, "node-attribute"),
		aRole: document.Get(e, "rsc-role"), bRole: document.Get(e, "with-rsc-role"),
	}
	switch document.Get(e, "score") {
	case "INFINITY":
		for _, s := range consecutivePairs(e) {
			p.colocations = append(p.colocations, pairConstraint{id: c.id, a: s[1], b: s[0]})
		}
		if c.a != "" {
			p.colocations = append(p.colocations, c)
		}
	case "-INFINITY":
		if c.a != "" {
			p.antiColocations = append(p.antiColocations, c)
		}
	}
}

// parseOrder parses an rsc_order element. The invariants check only mandatory orderings. Even so, parseOrder records
// optional orderings too, because an optional ordering can disable a mandatory one. This happens if both orderings link
// the same two actions. As in Pacemaker, only the ordering that comes first in the CIB then takes effect.
func (p *constraintModel) parseOrder(e *etree.Element) {
	if document.Get(e, "kind") != "Mandatory" {
		p.orders = append(p.orders, pairConstraint{a: document.Get(e, "first"), b: document.Get(e, "then")})
		return
	}
	for _, s := range consecutivePairs(e) {
		p.orders = append(p.orders, pairConstraint{id: document.ID(e), a: s[0], b: s[1], aTask: "start", bTask: "start"})
	}
	if document.Get(e, "first") == "" {
		return
	}
	o := pairConstraint{
		id: document.ID(e), a: document.Get(e, "first"), b: document.Get(e, "then"), aTask: "start", bTask: "start",
		oneWay: document.Get(e, "symmetrical") == "false",
	}
	if v := document.Get(e, "first-action"); v != "" {
		o.aTask, o.bTask = v, document.Get(e, "then-action")
	}
	p.orders = append(p.orders, o)
}

// addGroupConstraints adds the implicit constraints of groups: each member runs with and after
// the previous one.
func (p *constraintModel) addGroupConstraints(r *status.Resource) {
	if r.Variant == status.Group {
		for i := 1; i < len(r.Children); i++ {
			a, b := r.Children[i-1], r.Children[i]
			p.colocations = append(p.colocations, pairConstraint{id: "group " + r.ID, a: b.ID, b: a.ID})
			p.orders = append(p.orders, pairConstraint{id: "group " + r.ID, a: a.ID, b: b.ID, aTask: "start", bTask: "start", sameNode: r.Parent != nil})
		}
	}
	for _, k := range r.Children {
		p.addGroupConstraints(k)
	}
}
