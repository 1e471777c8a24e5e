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
)

// These constants limit how long a step waits.
const (
	maxMomentWait = time.Minute
	maxRestWait   = 10 * time.Minute
	restTime      = 4 * time.Second // the cluster counts as idle after this long without activity
)

// A script runs the steps of a scenario one after the other.
type script struct {
	steps   []Line
	final   []Line // the expectations for the end of the run
	next    int
	awaited string              // the kind of event that the next step waits for
	moment  moment              // the most recent event that a step waited for
	fenced  *machine            // the machine that was fenced last
	labels  map[string]*machine // the machines that steps have named with the argument "as"
}

// A moment is an event that a step can wait for, so that a fault hits at a critical time. Examples are the start
// of an agent's action, the start of a fencing, the start of a join, and a merge of rings.
type moment struct {
	kind       string
	node, peer *machine // peer is the other end of a migration or a fencing
	resource   string
}

func (s *script) add(l Line) {
	if l.Verb == "expect" && l.has("at") {
		s.final = append(s.final, l)
	} else {
		s.steps = append(s.steps, l)
	}
}

func (s *script) done() bool { return s.next == len(s.steps) }

// nextStep schedules the next step. The step's arguments determine when the step runs. With the argument "on", the
// step waits for the named kind of [moment]. With the argument "after", the step waits for the given duration.
// With the argument "healed", the step waits until all faults have ended and the cluster is idle. Without any of
// these arguments, the step only waits until the cluster is idle. An "expect" step does not wait for that
// if it follows another one, or if it has a period of its own.
func (w *world) nextStep() {
	s := &w.script
	if s.done() {
		return
	}
	l, index := s.steps[s.next], s.next
	switch {
	case l.has("on"):
		s.awaited = l.text("on", "")
		w.after(max(w.busyUntil-w.now, 0)+maxMomentWait+2*w.cfg.token, func() {
			if s.next == index && s.awaited != "" {
				if w.record != nil {
					w.fail(faultyScenario, "a step's moment never came", "%q", l)
				}
				w.trigger(moment{kind: s.awaited})
			}
		})
	case l.has("healed"):
		w.activeAt = w.now
		w.awaitHealing(w.now + maxSettleTime)
	case l.has("after"):
		w.after(l.duration("after", 0), w.runStep)
	case l.Verb == "expect" && (l.has("within") || l.has("for") || index > 0 && s.steps[index-1].Verb == "expect"):
		w.runStep()
	default:
		w.activeAt = w.now
		w.awaitRest(w.now + maxRestWait)
	}
}

func (w *world) awaitRest(deadline time.Duration) {
	if w.isQuietFor(restTime) && w.recovery.since == 0 || w.now > deadline {
		w.runStep()
		return
	}
	w.after(time.Second, func() { w.awaitRest(deadline) })
}

func (w *world) awaitHealing(deadline time.Duration) {
	if w.now > w.faultsUntil && w.isQuietFor(restTime) || w.now > deadline {
		w.awaitRest(w.now + maxRestWait)
		return
	}
	w.after(time.Second, func() { w.awaitHealing(deadline) })
}

func (w *world) trigger(m moment) {
	s := &w.script
	if s.awaited == m.kind {
		s.awaited, s.moment = "", m
		w.after(s.steps[s.next].duration("after", 0), w.runStep)
	}
}

func (w *world) runStep() {
	s := &w.script
	l := s.steps[s.next]
	if w.checkTargets(l); w.failure != nil {
		return
	}
	if l.has("as") {
		s.labels[l.text("as", "")] = w.pick(l.text("node", "dc"))
	}
	if l.Verb == "expect" {
		if w.trace != nil { // The record omits the line, which would match itself.
			fmt.Fprintf(w.trace, traceFormat, w.now.Seconds(), "-", l)
		}
		w.expect(l)
		return
	}
	s.next++
	w.logf(nil, "STEP %v", l)
	w.record.markStep(l.Verb)
	w.beforeStep(l)
	stepTable()[l.Verb].run(w, l)
	w.nextStep()
}

// pick returns the machine that a selector, such as "dc" or "host:RESOURCE", refers to. If no
// machine matches at this time, it returns the first node.
func (w *world) pick(selector string) *machine { return cmp.Or(w.find(selector), w.nodes[0]) }

// find returns the machine that a selector refers to, or nil.
func (w *world) find(selector string) *machine {
	var m *machine
	switch kind, name, _ := strings.Cut(selector, ":"); kind {
	case "dc":
		m = w.dc()
	case "it":
		m = w.script.moment.node
	case "peer":
		m = w.script.moment.peer
	case "fenced":
		m = w.script.fenced
	case "host":
		m = w.hostOf(name)
	case "spare":
		m = w.spareFor(name)
	default:
		m = cmp.Or(w.machine(selector), w.script.labels[selector])
	}
	return m
}

// pickNode is like pick, but always returns a cluster node. If the selector refers to a remote node,
// pickNode returns the cluster node that holds its connection.
func (w *world) pickNode(selector string) *machine {
	m := w.pick(selector)
	switch {
	case m.remote == nil:
		return m
	case m.remote.holder != nil:
		return m.remote.holder
	}
	return w.nodes[0]
}

// pickAll returns the machines that a comma-separated list of selectors refers to. The list "all"
// means all cluster nodes.
func (w *world) pickAll(list string) []*machine {
	if list == "all" {
		return w.nodes
	}
	var picked []*machine
	for selector := range strings.SplitSeq(list, ",") {
		if m := w.pick(selector); !slices.Contains(picked, m) {
			picked = append(picked, m)
		}
	}
	return picked
}

// pickResource returns the resource that a step names, or nil.
func (w *world) pickResource(l Line) *resource {
	if name := l.text("resource", ""); name != "it" {
		return w.cfg.resource(name)
	}
	return w.cfg.resource(w.script.moment.resource)
}

// dc returns a node that considers itself the DC, or nil if there is none. It prefers a node with
// quorum.
func (w *world) dc() *machine {
	var found *machine
	for _, m := range w.nodes {
		if !m.procs[controllerDaemon].alive() || m.controller.core == nil {
			continue
		}
		if s := m.controller.core.Status(); s.DC == m.name && (found == nil || s.Quorate) {
			found = m
		}
	}
	return found
}

// hostOf returns the machine that runs a resource. For a promotable clone, it prefers the machine with the promoted
// instance. For a remote node, it returns the cluster node that holds the connection.
func (w *world) hostOf(name string) *machine {
	if far := w.machine(name); far != nil && far.remote != nil {
		return far.remote.holder
	}
	m, _ := w.instanceOf(w.cfg.resource(name))
	return m
}

// spareFor returns a healthy cluster node that is not the host of the named resource, or nil if there is none. It
// returns the first such node that follows the host in the node list, and wraps around at the end of the list.
func (w *world) spareFor(name string) *machine {
	host := slices.Index(w.nodes, w.hostOf(name))
	for i := 1; i < len(w.nodes); i++ {
		if m := w.nodes[(host+i)%len(w.nodes)]; m.isHealthy() {
			return m
		}
	}
	return nil
}

func (w *world) instanceOf(r *resource) (host *machine, found *service) {
	for _, m := range w.machines {
		for _, s := range m.sortedServices() {
			if s.spec == r && s.active() && (found == nil || s.promoted) {
				host, found = m, s
			}
		}
	}
	return host, found
}

func (m *machine) sortedServices() []*service {
	return slices.SortedFunc(maps.Values(m.services), func(a, b *service) int { return strings.Compare(a.name, b.name) })
}
