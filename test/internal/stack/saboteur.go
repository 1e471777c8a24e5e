// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/transition/graph"
)

// A saboteur replaces the scheduler's plans with random orders, and falsifies the status section. If G1 and G2 hold
// nevertheless, they depend neither on the scheduler nor on that section.
//
// The saboteur leaves the assumptions of the guarantees alone. Its orders have the real name, agent and parameters of a
// resource, so the agents still tell the truth.
type saboteur struct {
	dice
	w *world
	// models holds the latest real action of each resource, by the name that the executor uses.
	models map[string]*graph.Action
	// statuses holds earlier status sections, to which the saboteur can roll back.
	statuses []*etree.Element

	plansUntil time.Duration // until when plans are replaced
	owedPlans  int           // how many of the next plans are replaced
	// idles is set if the other plans of this stretch are empty, so that the scheduler repairs nothing.
	idles  bool
	prods  int
	endsAt time.Duration // when the run ends at the latest; 0 until the last step has run
}

const (
	// maxOwedPlans keeps orders that fail at once from causing an endless series of plans.
	maxOwedPlans = 3
	maxStatuses  = 16
	// sabotageAftermath is how long a run goes on after its last fault. A sabotaged cluster need not come to rest.
	sabotageAftermath = 3 * time.Minute
)

// checks reports whether the run has a checker. Only G1 and G2 hold under the saboteur.
func (w *world) checks(checker string) bool {
	return w.cfg.checks(checker) && (w.saboteur == nil || !slices.Contains([]string{"G3", "G4", "G5"}, checker))
}

// sabotage lets the saboteur strike at random intervals for a time.
func (w *world) sabotage(l Line) {
	s := w.saboteur
	if s == nil {
		w.fail(faultyScenario, "a step needs the saboteur", "add saboteur=yes to the cluster line")
		return
	}
	s.dice = newDice(uint64(l.number("seed", 0)), 4) //nolint:gosec // any number is a seed
	until, of := w.now+l.duration("for", time.Minute), l.text("of", "")
	if of != "status" {
		s.plansUntil, s.idles = until, s.percent(40)
	}
	var strike func()
	strike = func() {
		if w.now >= until {
			return
		}
		w.activeAt = w.now
		if of == "status" || of == "" && s.percent(50) {
			s.falsifyStatus()
		}
		if of != "status" {
			s.owedPlans = 1 + s.below(maxOwedPlans)
			s.prod()
		}
		w.after(s.upTo(2*max(l.duration("every", 3*time.Second), 100*time.Millisecond)), strike)
	}
	strike()
	w.afterFault(until-w.now, s.prod)
}

// prod changes a node attribute in every partition, which makes each DC run the scheduler. The attribute has the name of a
// promotion score, because the DC ignores an attribute that nothing reads.
func (s *saboteur) prod() {
	s.prods++
	up := cib.AttrUpdate{Name: "master-prod", Value: fmt.Sprint(s.prods)}
	for _, m := range s.w.nodes {
		if m.procs[cibDaemon].running() && m.procs[controllerDaemon].running() && m.controller.core != nil &&
			m.controller.core.Status().DC == m.name {
			server := m.cib
			server.post(requestStream, func() { server.setAttr(up, func(cib.Result, error) {}) })
		}
	}
}

// isOver reports whether a sabotaged run has gone on for long enough.
func (s *saboteur) isOver() bool {
	if s == nil || !s.w.script.done() {
		return false
	}
	s.endsAt = cmp.Or(s.endsAt, max(s.w.now, s.w.faultsUntil)+sabotageAftermath)
	return s.w.now > s.endsAt
}

// replacePlan returns the graph that the DC receives instead of the scheduler's.
func (s *saboteur) replacePlan(input *etree.Element, plan *graph.Graph) *graph.Graph {
	if s == nil {
		return plan
	}
	s.study(input, plan)
	forged := &graph.Graph{Attributes: plan.Attributes}
	switch {
	case s.w.now >= s.plansUntil || len(s.models) == 0 || s.owedPlans == 0 && !s.idles:
		return plan
	case s.owedPlans == 0:
		return forged
	}
	s.owedPlans--
	var actions []*graph.Action
	if s.percent(30) { // Keep a part of the real plan, such as a recovery without its stop or its fencing.
		for _, syn := range plan.Synapses {
			if a := *syn.Actions[0]; a.Kind != graph.PseudoEvent && s.percent(70) {
				actions = append(actions, &a)
			}
		}
	}
	for range 1 + s.below(4) {
		actions = append(actions, s.drawOrders()...)
	}
	ordered := oneOf(s, 0, 50, 100)
	for i, a := range actions {
		a.ID = i + 1
		syn := &graph.Synapse{ID: i, Actions: []*graph.Action{a}}
		if i > 0 && s.percent(ordered) {
			b := actions[i-1]
			syn.Inputs = []graph.Input{{
				ActionID: b.ID, Kind: b.Kind, Operation: b.Operation, OperationKey: b.OperationKey,
				OnNode: b.OnNode, OnNodeUUID: b.OnNodeUUID, RouterNode: b.RouterNode,
			}}
		}
		forged.Synapses = append(forged.Synapses, syn)
		s.w.logf(nil, "saboteur: orders %s on %s %s (inputs: %d)", a.OperationKey, a.OnNode, a.Attr(meta+"migrate_target"), len(syn.Inputs))
	}
	return forged
}

// study remembers the actions of a real plan, and the status section from which it was made.
func (s *saboteur) study(input *etree.Element, plan *graph.Graph) {
	for _, syn := range plan.Synapses {
		if a := syn.Actions[0]; a.Kind == graph.RscOp && a.Primitive != nil && a.Primitive.Type != "" {
			s.models[a.Primitive.ID] = a
		}
	}
	if status := document.Child(input, "status"); status != nil && len(s.statuses) < maxStatuses {
		s.statuses = append(s.statuses, status)
	} else if status != nil {
		s.statuses[s.below(maxStatuses)] = status
	}
}

const meta = "CRM_meta_"

// drawOrders returns one order, or a few that belong together.
func (s *saboteur) drawOrders() []*graph.Action {
	if s.percent(8) {
		return []*graph.Action{s.fencing(oneOf(s, s.w.machines...))}
	}
	names := slices.Sorted(maps.Keys(s.models))
	name := oneOf(s, names...)
	if s.w.cfg.resource(name) == nil { // Prefer services to connections and fence devices.
		name = oneOf(s, names...)
	}
	r := s.w.cfg.resource(name)
	places := s.placesFor(r)
	host, other := oneOf(s, places...), oneOf(s, places...)
	if actual := s.w.hostOf(name); actual != nil && s.percent(70) {
		host = actual
	}
	var orders []*graph.Action
	for verb := range strings.SplitSeq(s.word(ordersFor(s.models[name], r)), ",") {
		on := host
		if verb == "start" || verb == "promote" || verb == "migrate_from" || verb == "probe" && s.percent(50) {
			on = other
		}
		a := s.order(s.models[name], verb, on)
		if strings.HasPrefix(verb, "migrate_") {
			setAttrs(a, meta+"migrate_source", host.name, meta+"migrate_target", other.name)
		}
		if r != nil && s.percent(15) {
			s.forgeClone(a)
		}
		orders = append(orders, a)
	}
	return orders
}

// ordersFor lists the series of orders that the saboteur gives for a resource. The agent of a container or a promotable
// service normally has no action for a migration.
func ordersFor(model *graph.Action, r *resource) string {
	list := "start start start stop stop probe stop,start start,stop probe,start"
	if r != nil {
		list += " promote demote"
	}
	if r != nil && r.kind == "promotable" {
		list += " promote promote promote demote demote,promote start,promote stop,promote probe,promote"
	}
	const migrations = " migrate_to migrate_from migrate_to,migrate_from,stop migrate_to,probe,stop"
	switch {
	case model.OfConnection():
		list += migrations
	case r == nil || r.bundle != "":
	case r.kind == "vm" || r.line.has("allow-migrate"):
		list += migrations + migrations + migrations
	case r.kind != "promotable":
		list += " migrate_to migrate_from"
	}
	return list
}

// placesFor returns the machines on which a resource can exist at all. Connections and fence devices, for which r is
// nil, need a cluster node. Guests are not nested, and the software of a bundle's primitive is only in its containers.
func (s *saboteur) placesFor(r *resource) []*machine {
	return slices.DeleteFunc(slices.Clone(s.w.machines), func(m *machine) bool {
		var container *resource
		if m.remote != nil {
			container = s.w.cfg.resource(m.remote.container)
		}
		switch {
		case r == nil:
			return m.remote != nil
		case r.guest != "" || r.isContainer:
			return container != nil
		case r.bundle != "":
			return container == nil || container.bundle != r.bundle
		}
		return false
	})
}

// order returns an action like the given one, but with another operation and machine.
func (s *saboteur) order(model *graph.Action, verb string, m *machine) *graph.Action {
	operation, expected := verb, "0"
	if verb == "probe" {
		operation, expected = "monitor", "7"
	}
	a := &graph.Action{
		Kind: graph.RscOp, Operation: operation, OperationKey: graph.OpKey(model.Primitive.ID, operation, 0),
		Primitive: model.Primitive, Params: model.Params,
	}
	a.Attributes = slices.DeleteFunc(slices.Clone(model.Attributes), func(at graph.Attr) bool {
		name, isMeta := strings.CutPrefix(at.Name, meta)
		return isMeta && slices.ContainsFunc(operationMeta, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
	})
	timeout := 20 * time.Second
	if r := s.w.cfg.resource(model.Primitive.ID); r != nil {
		timeout += r.duration(verb)
	}
	setAttrs(a, meta+"timeout", fmt.Sprint(timeout.Milliseconds()), meta+"op_target_rc", expected)
	place(a, m)
	if m.remote != nil {
		if a.RouterNode = oneOf(s, s.w.nodes...).name; m.remote.holder != nil && s.percent(85) {
			a.RouterNode = m.remote.holder.name
		}
	}
	return a
}

// operationMeta lists the prefixes of the meta-attributes that describe one operation, and not its resource.
var operationMeta = strings.Fields("interval name role on_fail start_delay notify_ migrate_ op operation call_id reconnects fences_guest")

// forgeClone makes an action claim that its resource may be active and promoted everywhere.
func (s *saboteur) forgeClone(a *graph.Action) {
	p := *a.Primitive
	if p.LongID == "" && s.percent(70) {
		p.LongID = p.ID + ":0"
	}
	a.Primitive = &p
	setAttrs(a, meta+"clone", "0", meta+"globally_unique", "false", meta+"clone_max", "9", meta+"promoted_max", "9", meta+"master_max", "9")
}

// fencing returns an order to fence or unfence a machine. The fencing of a guest is a mere statement, as in a real plan.
func (s *saboteur) fencing(m *machine) *graph.Action {
	action := s.word("reboot reboot reboot reboot reboot off on")
	if s.w.cfg.hasStorage() && s.percent(60) {
		action = "on"
	}
	a := &graph.Action{Kind: graph.CrmEvent, Operation: "stonith", OperationKey: "stonith-" + m.name + "-" + action}
	if m.remote != nil && m.remote.container != "" {
		a.Kind = graph.PseudoEvent
	}
	place(a, m)
	setAttrs(a, meta+"stonith_action", action)
	if action != "on" {
		a.Downed = []graph.Downed{{Node: m.uuid()}}
	}
	return a
}

func place(a *graph.Action, m *machine) {
	a.OnNode, a.OnNodeUUID = m.name, m.uuid()
	setAttrs(a, meta+"on_node", a.OnNode, meta+"on_node_uuid", a.OnNodeUUID)
}

// setAttrs sets attributes of an action. The arguments are pairs of a name and a value.
func setAttrs(a *graph.Action, pairs ...string) {
	for pair := range slices.Chunk(pairs, 2) {
		a.Attributes = slices.DeleteFunc(a.Attributes, func(at graph.Attr) bool { return at.Name == pair[0] })
		a.Attributes = append(a.Attributes, graph.Attr{Name: pair[0], Value: pair[1]})
	}
}

// uuid returns the machine's ID in the CIB.
func (m *machine) uuid() string {
	if m.remote != nil {
		return m.name
	}
	return fmt.Sprint(m.id)
}
