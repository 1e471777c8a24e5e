// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/sched"
)

// This file runs scenarios that have more kinds of ordering constraints than the general scenario language
// supports. These scenarios use the following lines:
//
//	cluster  as in other scenarios
//	unit     name kind members interleave ordered notify max prefer, and the durations of actions
//	order    first then first-action then-action beside
//
// Any other line is a step. A step's argument "at" says how long after the cluster has settled the step begins.

// A unit is a top-level resource: a primitive, a group, or a clone of either.
type unit struct {
	Line
	name    string
	members []string
}

func (u *unit) cloned() bool { return u.text("kind", "primitive") != "primitive" }

func (u *unit) id() string {
	if u.cloned() {
		return u.name + "-clone"
	}
	if len(u.members) > 1 {
		return u.name + "-group"
	}
	return u.name
}

// wrap encloses the XML of primitives in the unit's group and clone.
func (u *unit) wrap(primitives, cloneMeta string) string {
	if len(u.members) > 1 {
		primitives = fmt.Sprintf(`<group id="%s-group">%s</group>`, u.name, primitives)
	}
	if u.cloned() {
		primitives = fmt.Sprintf(`<clone id="%s">%s%s</clone>`, u.id(), cloneMeta, primitives)
	}
	return primitives
}

// An orderWorld is a simulated cluster whose resources are units.
type orderWorld struct {
	*world
	units  map[string]*unit
	orders []Line
	serial int
	// The map "outlived" records the dependent resources that must be started or promoted again. A dependent is added
	// when the "first" resource of its ordering constraint becomes unavailable. The map's value describes the latest
	// such outage. The entry is deleted when the dependent is started or promoted again.
	outlived map[dependent]string
}

// A dependent identifies the "then" side of an ordering constraint: a resource, one of its actions, and a machine.
type dependent struct {
	m            *machine
	name, action string
}

// noteOutages looks for ordering constraints whose "first" resource has no usable instance. It adds the "then"
// side of each such constraint to the map o.outlived.
func (o *orderWorld) noteOutages() {
	for _, l := range o.orders {
		first, then := o.units[l.text("first", "")], o.units[l.text("then", "")]
		local := l.has("beside") && (!then.cloned() || then.has("interleave"))
		for _, at := range o.nodes {
			if slices.ContainsFunc(o.nodes, func(m *machine) bool {
				return (!local || m == at) && isReady(m, first, l.text("first-action", "start"), nil)
			}) {
				continue
			}
			for _, name := range then.members {
				o.outlived[dependent{at, name, l.text("then-action", "start")}] = fmt.Sprintf("%s had no usable instance until %v", first.name, o.now.Round(time.Second))
			}
		}
	}
}

func orderLines(text string) []Line {
	var lines []Line
	for row := range strings.Lines(text) {
		words := strings.Fields(row)
		if len(words) == 0 {
			continue
		}
		l := Line{Verb: words[0]}
		for _, word := range words[1:] {
			name, value, _ := strings.Cut(word, "=")
			l.Args = append(l.Args, Arg{name, value})
		}
		lines = append(lines, l)
	}
	return lines
}

func newOrderWorld(lines []Line, trace io.Writer) (o *orderWorld, steps []Line) {
	o = &orderWorld{units: map[string]*unit{}, outlived: map[dependent]string{}}
	var s Scenario
	var units []*unit
	for _, l := range lines {
		switch l.Verb {
		case "cluster":
			s = append(s, l)
		case "unit":
			u := &unit{Line: l, name: l.text("name", "")}
			for i := range l.number("members", 1) {
				name := u.name + strings.Repeat("x", i)
				u.members = append(u.members, name)
				s = append(s, Line{Verb: "resource", Args: append([]Arg{{"name", name}, {"max", "100"}}, l.Args...)})
			}
			o.units[u.name], units = u, append(units, u)
		case "order":
			o.orders = append(o.orders, l)
		default:
			steps = append(steps, l)
		}
	}
	o.world = newWorld(s, trace)
	root, err := document.Parse([]byte(o.document(units)))
	must(err)
	for _, m := range o.nodes {
		m.disk.stored = root
	}
	return o, steps
}

// document returns the CIB that the cluster starts with.
func (o *orderWorld) document(units []*unit) string {
	var resources, constraints xmlText
	o.cfg.writeDevices(&resources)
	for _, u := range units {
		var meta, primitives xmlText
		meta.add(`<meta_attributes id="%s-meta">`, u.id())
		meta.pair(u.id(), "promotable", fmt.Sprint(u.text("kind", "") == "promotable"))
		meta.pair(u.id(), "notify", fmt.Sprint(u.has("notify")))
		meta.pair(u.id(), "clone-max", u.text("max", ""))
		meta.pairsOf(u.id(), u.Line, extraCloneOptions)
		meta.add(`</meta_attributes>`)
		for _, name := range u.members {
			r := *o.cfg.resource(name)
			primitives.add(`<primitive id="%s" class="ocf" provider="test" type="Service"><instance_attributes id="%[1]s-params">`, name)
			primitives.pair(name, "name", name)
			primitives.pair(name, "size", "0")
			primitives.add(`</instance_attributes><operations>`)
			r.writeOperations(&primitives)
			primitives.add(`</operations></primitive>`)
		}
		resources.WriteString(u.wrap(primitives.String(), meta.String()))
		if u.has("prefer") {
			constraints.add(`<rsc_location id="prefer-%s" rsc="%[1]s" node="%s" score="200"/>`, u.id(), u.text("prefer", ""))
		}
	}
	for i, l := range o.orders {
		first, then := o.units[l.text("first", "")], o.units[l.text("then", "")]
		constraints.add(`<rsc_order id="order%d" first="%s" first-action="%s" then="%s" then-action="%s"/>`,
			i, first.id(), l.text("first-action", "start"), then.id(), l.text("then-action", "start"))
		if l.has("beside") {
			roles := map[string]string{"start": "Started", "promote": "Promoted"}
			constraints.add(`<rsc_colocation id="beside%d" rsc="%s" rsc-role="%s" with-rsc="%s" with-rsc-role="%s" score="INFINITY"/>`,
				i, then.id(), roles[l.text("then-action", "start")], first.id(), roles[l.text("first-action", "start")])
		}
	}
	before, rest, _ := strings.Cut(o.cfg.document(), "<resources>")
	_, after, _ := strings.Cut(rest, "</constraints>")
	return before + "<resources>" + resources.String() + "</resources><constraints>" + constraints.String() + "</constraints>" + after
}

func (o *orderWorld) step(l Line) {
	o.logf(nil, "STEP %v", l)
	name := l.text("resource", "")
	u := o.units[strings.TrimRight(name, "x")]
	setting := func(tag, set, key, value string) string {
		return "<resources>" + u.wrap(fmt.Sprintf(`<primitive id="%s"><%s id="%[1]s-%[3]s">`+
			`<nvpair id="%[1]s-%[4]s" name="%[4]s" value="%[5]s"/></%[2]s></primitive>`, name, tag, set, key, value), "") + "</resources>"
	}
	switch l.Verb {
	case "set":
		o.serial++
		o.configure(l, "", setting("instance_attributes", "params", l.text("parameter", "size"), fmt.Sprint(o.serial)))
	case "disable":
		o.configureFor(l, func(on bool) (string, string) {
			return "", setting("meta_attributes", "meta", "target-role", map[bool]string{true: "Stopped", false: "#default"}[on])
		})
	case "ban":
		o.configureFor(l, func(on bool) (string, string) {
			return "", fmt.Sprintf(`<constraints><rsc_location id="ban-%s-%s" rsc="%[1]s" node="%[2]s" role="%s" score="%s"/></constraints>`,
				u.id(), l.text("node", ""), l.text("role", "Started"), map[bool]string{true: "-INFINITY", false: "0"}[on])
		})
	case "delete-units":
		o.deleteUnits(l)
	default:
		stepTable()[l.Verb].run(o.world, l)
	}
}

func isRunningAction(m *machine, resource, action string) bool {
	return slices.ContainsFunc(m.agents, func(r *agentRun) bool { return r.op.Resource == resource && r.op.Action == action })
}

// isReady reports whether all members of a unit have completed the given action (start or promote) on a machine.
// It returns false if a member has already begun the inverse action (stop or demote). The argument "except" is
// either nil or an agent run that has just begun. isReady ignores that run when it looks for an inverse action.
func isReady(m *machine, u *unit, action string, except *agentRun) bool {
	return !slices.ContainsFunc(u.members, func(name string) bool {
		s := m.services[name]
		own := except != nil && except.m == m && except.op.Resource == name
		if !s.active() || !s.started || s.stopping && !own || isRunningAction(m, name, "start") {
			return true
		}
		return action == "promote" && (!s.promoted || isRunningAction(m, name, "promote") || isRunningAction(m, name, "demote") && !own)
	})
}

// brokenOrder checks an action that an agent has just begun. If the action violates an ordering constraint, brokenOrder
// returns a description of that constraint. Otherwise it returns "".
func (o *orderWorld) brokenOrder(r *agentRun) string {
	inverse := map[string]string{"start": "stop", "promote": "demote"}
	for _, l := range o.orders {
		first, then := o.units[l.text("first", "")], o.units[l.text("then", "")]
		firstAction, thenAction := l.text("first-action", "start"), l.text("then-action", "start")
		local := l.has("beside") && (!then.cloned() || then.has("interleave"))
		isSatisfied := func(at *machine) bool {
			return slices.ContainsFunc(o.nodes, func(m *machine) bool { return (!local || m == at) && isReady(m, first, firstAction, nil) })
		}
		what := fmt.Sprintf("%s of %s on %s begins at %v", r.op.Action, r.op.Resource, r.m.name, o.now.Round(time.Millisecond))
		if r.op.Action == thenAction && slices.Contains(then.members, r.op.Resource) && !isSatisfied(r.m) {
			return fmt.Sprintf("early: %s, although no instance of %s has completed its %s", what, first.name, firstAction)
		}
		if r.op.Action != inverse[firstAction] || !slices.Contains(first.members, r.op.Resource) || !isReady(r.m, first, firstAction, r) {
			continue
		}
		for _, m := range o.nodes {
			for _, name := range then.members {
				if s := m.services[name]; s.active() && (thenAction == "start" || s.promoted) && (!local || m == r.m) && !isSatisfied(m) {
					return fmt.Sprintf("under: %s and leaves no usable instance, although %s is still active on %s", what, name, m.name)
				}
			}
		}
	}
	return ""
}

// playOrders plays a scenario, and returns a description of the first problem, or "" if there is none.
func playOrders(lines []Line, trace io.Writer) string {
	const settled = 80 * time.Second
	o, steps := newOrderWorld(lines, trace)
	o.begin()
	for _, l := range steps {
		o.after(settled+l.duration("at", 0), func() { o.step(l) })
	}
	// The cluster cannot notice a crash immediately. In a scenario with a crash, the order of actions is therefore
	// not checked. Such a scenario is still checked for missing restarts.
	hasCrash := slices.ContainsFunc(steps, func(l Line) bool { return l.Verb == "power-off" || l.Verb == "crash-service" && !l.has("sick") })
	seen, nextSample := map[*agentRun]bool{}, settled
	for o.now < settled+55*time.Second || o.now < o.faultsUntil+20*time.Second || !o.isQuietFor(22*time.Second) {
		if o.now > 20*time.Minute {
			return "restless: the cluster never comes to rest"
		}
		o.noCauseToStop = false
		o.advance()
		if f := o.failure; f != nil && f.Checker != "G4" {
			return strings.ReplaceAll(f.Signature(), ":", "") + ": " + f.Error()
		}
		o.failure = nil
		if o.now > nextSample {
			nextSample = o.now + 200*time.Millisecond
			o.noteOutages()
		}
		for _, m := range o.nodes {
			for _, r := range m.agents {
				if r.op.Interval == 0 && !seen[r] {
					seen[r] = true
					delete(o.outlived, dependent{m, r.op.Resource, r.op.Action})
					if problem := o.brokenOrder(r); problem != "" && !hasCrash {
						return problem
					}
				}
			}
		}
	}
	return o.unfinishedWork()
}

// unfinishedWork looks for an action that is still needed although the cluster is idle. It returns a description
// of the action, or "" if there is none.
func (o *orderWorld) unfinishedWork() string {
	for d, what := range o.outlived {
		if s := d.m.services[d.name]; s.active() && (d.action == "start" || s.promoted) {
			return fmt.Sprintf("stale: the %s of %s on %s was never repeated, although %s", d.action, d.name, d.m.name, what)
		}
	}
	if dc := o.dc(); dc != nil {
		plan, err := sched.Schedule(sched.Input{CIB: dc.cib.core.Root(), Now: dc.wall()})
		must(err)
		if slices.ContainsFunc(plan.Changes, func(c sched.Change) bool { return !c.Blocked }) {
			return fmt.Sprintf("unfinished: the cluster is idle, but a new plan would do this: %+v", plan.Changes)
		}
	}
	return ""
}

// actionTimes plays a scenario and returns the time at which each action began.
func actionTimes(lines []Line) map[string][]time.Duration {
	o, steps := newOrderWorld(lines, nil)
	o.begin()
	for o.now < 5*time.Minute && (o.now < 5*time.Second || !o.isQuietFor(2*time.Second)) {
		o.advance()
	}
	began := o.now
	for _, l := range steps {
		o.after(l.duration("at", 0), func() { o.step(l) })
	}
	times, seen := map[string][]time.Duration{}, map[*agentRun]bool{}
	for o.now < began+5*time.Minute && (o.now < began+12*time.Second || !o.isQuietFor(8*time.Second)) {
		o.advance()
		for _, m := range o.nodes {
			for _, r := range m.agents {
				if r.op.Interval == 0 && r.spec != nil && r.op.Action != "monitor" && !seen[r] {
					seen[r] = true
					key := r.op.Action + " " + r.op.Resource + " " + m.name
					times[key] = append(times[key], (o.now - began).Round(100*time.Millisecond))
				}
			}
		}
	}
	return times
}
