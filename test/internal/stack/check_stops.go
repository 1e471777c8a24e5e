// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/lrmd"
)

// This file checks that no unrelated resource is stopped (part of guarantee G3).

// A scope holds what the faults and commands of an episode concern. Resources outside it must keep running.
type scope struct {
	isLimited bool // if this is false, the scope includes everything
	machines  []*machine
	resources []*resource
}

// root returns the resource's earliest prerequisite. Resources are related if they have the same root.
func (r *resource) root() *resource {
	if r.first == nil {
		return r
	}
	return r.first.root()
}

func (s *scope) add(r *resource) {
	if r != nil && !s.has(r) {
		s.resources = append(s.resources, r.root())
	}
}

func (s *scope) has(r *resource) bool { return !s.isLimited || slices.Contains(s.resources, r.root()) }

// addToScope adds what a step names. The machines that a fault hits are found by [world.widenScope].
func (w *world) addToScope(l Line) {
	s := &w.promise.scope
	switch l.Verb {
	case "write", "refresh", "cleanup", "clear-history", "maintenance":
	case "add-node", "attribute", "edit", "option", "rename":
		s.isLimited = false
	case "standby":
		s.machines = append(s.machines, w.pickNode(l.text("node", "dc")))
	case "connection":
		s.machines = append(s.machines, w.remotes...)
	case "ticket":
		for _, r := range w.cfg.resources {
			if r.line.has("ticket") {
				s.add(r)
			}
		}
	default:
		s.add(w.pickResource(l))
	}
}

// widenScope adds the resources that have failed, and those that run on, prefer or contain a machine that a fault or a
// command concerns. A failure counts in later episodes too, because a resource may move back when the failure is
// cleared or expires.
func (w *world) widenScope() {
	s := &w.promise.scope
	for p := range w.recovery.failures { // map order does not affect the result
		s.add(p.r)
		s.isLimited = s.isLimited && (p.r == nil || p.r.line.text("on-fail", "") != "standby")
	}
	for _, m := range w.machines {
		if !s.isLimited || !w.isInScope(m) {
			continue
		}
		for _, r := range w.cfg.resources {
			if m.mayRun(r) || r.guest == m.name || w.hasLocationOn(r, m) {
				s.add(r)
			}
		}
	}
}

// hasLocationOn reports whether a location constraint of the resource names the machine.
func (w *world) hasLocationOn(r *resource, m *machine) bool {
	return slices.ContainsFunc([]string{"prefer-", "move-", "ban-"}, func(prefix string) bool {
		return document.Get(w.recovery.settings[prefix+r.name], "node") == m.name
	})
}

func (w *world) isInScope(m *machine) bool {
	s := &w.promise.scope
	if m.stopping || slices.Contains(s.machines, m) || w.causeToFence(m) != "" {
		return true
	}
	// The resources of a remote node or guest depend on its connection and its container.
	r := m.remote
	return r != nil && (r.holder != nil && w.isInScope(r.holder) ||
		r.host != nil && (s.has(w.cfg.resource(r.container)) || w.isInScope(r.host)))
}

// checkStop checks that a service may be stopped or demoted.
func (w *world) checkStop(m *machine, s *service, action string) {
	if !s.healthy() || !m.hasDisks() {
		return
	}
	w.widenScope()
	switch {
	case w.noCauseToStop:
		w.fail("G3", "a healthy resource was stopped without a cause", "%s of %s on %s", action, s.name, m.name)
	case !w.promise.scope.has(s.spec) && !w.cfg.isPinned(): // Written tests add constraints that the scope does not know.
		w.fail("G3", "an unrelated resource was stopped", "%s of %s on %s", action, s.name, m.name)
	}
	w.checkStopLogged(m, s)
	w.checkStopOrder(m, s, action)
}

// beforeStep counts a step, and decides whether it is a reason to stop any healthy service. Some steps, such as a
// refresh or the crash of a daemon, are harmless. If the cluster was at rest before a harmless step, it must stop
// nothing at all.
func (w *world) beforeStep(l Line) {
	w.countStep(l)
	w.addToScope(l)
	rc := &w.recovery
	harmless := slices.Contains([]string{"write", "refresh", "cleanup", "clear-history", "step-clock"}, l.Verb)
	rc.isDisturbed = rc.isDisturbed || !harmless && !slices.Contains(strings.Fields(changeVerbs), l.Verb)
	rc.wasUnmanaged = rc.wasUnmanaged || l.Verb == "maintenance" || l.Verb == "unmanage"
	if l.Verb == "kill" && !l.has("for") {
		m, d := w.pickDaemon(l)
		harmless = d != messagingDaemon && m.remote == nil && w.isQuietFor(restTime)
	}
	calm := harmless && !rc.anyFault && (w.noCauseToStop || w.isAtRest())
	if !harmless {
		rc.causeAt = w.now
	}
	w.noteNewWork()
	rc.remedied = nil
	w.noCauseToStop, w.activeAt = calm, w.now
	w.faultsUntil = max(w.faultsUntil, w.now)
}

// isAtRest reports whether everything runs as configured, and the cluster has no work left from earlier steps. A quiet
// cluster may still wait for an agent that hangs, for a connection, or for the result of an operation on a remote node.
func (w *world) isAtRest() bool {
	rc := &w.recovery
	holdsUp := func(r *agentRun) bool {
		return r.began <= rc.causeAt || r.op.Agent.IsConnection() && r.op.Interval == 0
	}
	return (rc.settled || w.saboteur != nil) && w.isQuietFor(restTime) &&
		!slices.ContainsFunc(w.machines, func(m *machine) bool { return slices.ContainsFunc(m.agents, holdsUp) }) &&
		!slices.ContainsFunc(slices.Collect(maps.Values(rc.unanswered)), func(until time.Duration) bool { return w.now < until })
}

// onRemoteOrder records that a cluster node has sent an operation to a remote node. The
// operation may arrive much later, or not at all.
func (w *world) onRemoteOrder(op lrmd.Op) {
	if op.Interval > 0 {
		return
	}
	if w.recovery.unanswered == nil {
		w.recovery.unanswered = map[string]time.Duration{}
	}
	const clusterDelay = time.Minute
	w.recovery.unanswered[op.UserData] = w.now + op.Timeout + clusterDelay
}
