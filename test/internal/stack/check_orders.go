// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "slices"

// This file checks that no mandatory order among managed resources on reachable nodes is broken (part of guarantee G3).

// checkStartOrder checks that a resource starts after its prerequisite, and not under a dependent.
func (w *world) checkStartOrder(m *machine, r *resource, instance string) {
	w.checkStartUnder(m, r, instance)
	if r.first == nil || r.first.endedWithoutStop || slices.ContainsFunc(w.machines, w.isAssumedStopped) {
		return
	}
	for _, o := range w.machines {
		for _, s := range o.services {
			ready := s.started && (s.promoted || r.first.kind != "promotable")
			if s.spec == r.first && (ready && (!r.beside || o == m) || s.dead || o.fencingStatus.cause != "") {
				return
			}
		}
	}
	if w.allMembersWorking() {
		w.fail("G3", "a resource started before what it depends on", "%s on %s, without %s", instance, m.name, r.first.name)
	}
}

// checkStartUnder checks that a resource does not come back under a dependent that has run on through its outage. The
// order requires a restart of that dependent.
func (w *world) checkStartUnder(m *machine, r *resource, instance string) {
	isActive := func(o *machine) bool { return o.services[instance].active() }
	if r.cloned() || slices.ContainsFunc(w.machines, isActive) || !w.allMembersWorking() {
		return
	}
	for _, o := range w.machines {
		for _, then := range o.sortedServices() {
			if then.spec.first == r && then.healthy() && !then.waived && !then.leaked && o.hasDisks() && inSameGroup(m, o) &&
				w.isManaged(o, then) {
				w.fail("G3", "a resource was started under one that depends on it",
					"%s on %s, under %s on %s", instance, m.name, then.name, o.name)
			}
		}
	}
}

// allMembersWorking reports whether every running machine is a working member of the
// cluster. Only then can the cluster enforce ordering constraints across machines.
func (w *world) allMembersWorking() bool {
	for _, m := range w.machines {
		if m.on && m.enabled && m.fencingStatus.lost {
			return false
		}
	}
	return true
}

// checkStopOrder checks that the dependents of a service have stopped before it is stopped or demoted.
func (w *world) checkStopOrder(m *machine, s *service, action string) {
	if s.waived || s.spec.endedWithoutStop || s.spec.cloned() && action != "demote" {
		return
	}
	for _, o := range w.machines {
		for _, then := range o.sortedServices() {
			inTheWay := then.spec.first == s.spec && then.healthy() && !then.waived && o.hasDisks()
			// Check an ordering constraint on a clone only if the dependent resource is also
			// colocated with the clone. In that case the dependent must wait for the clone
			// instance on its own node.
			inTheWay = inTheWay && (then.spec.beside || !s.spec.cloned())
			canWait := w.allMembersWorking() && inSameGroup(m, o) && !m.fencingStatus.falselyFenced
			if inTheWay && (o == m || !then.spec.beside && canWait) && w.isManaged(o, then) {
				w.fail("G3", "a resource was stopped under one that depends on it",
					"%s of %s on %s, under %s on %s", action, s.name, m.name, then.name, o.name)
			}
		}
	}
}

// checkContainerStop checks the orders of the services that end with a healthy guest's container, and therefore get no
// stop action of their own. Their dependents outside the guest must have stopped. The check applies only until the
// first fault, because the cluster fences a failed guest without waiting for any dependent.
func (w *world) checkContainerStop(host *machine, container *service) {
	guest := w.machine(container.spec.guest)
	if guest == nil || !guest.on || guest.remote.host != host || w.recovery.isDisturbed || w.recovery.anyFault {
		return
	}
	for _, s := range guest.sortedServices() {
		if !s.healthy() || s.spec.cloned() {
			continue
		}
		for _, o := range w.machines {
			for _, then := range o.sortedServices() {
				if o != guest && then.spec.first == s.spec && then.healthy() && w.isManaged(o, then) {
					w.fail("G3", "a container was stopped under a dependent of its guest",
						"%s on %s, under %s on %s", container.name, host.name, then.name, o.name)
				}
			}
		}
	}
}

// isManaged reports whether the cluster manages a service. It consults the CIB of the service's own node, which may
// differ from that of the other nodes.
func (w *world) isManaged(m *machine, s *service) bool {
	if n := m.managingNode(); n != nil && n.procs[cibDaemon].alive() {
		w.recovery.indexSettings(n.cib.core.Root())
	}
	return !w.isUnmanaged(s.spec, m)
}

// checkReload checks that a service is reloaded after a change of its reloadable parameter "tune". A start or a
// migration can take the place of the reload, because those actions apply the new value too. Until the new value has
// been applied, the cluster must not pass that value to a recurring monitor or to a promotion. Such an operation could
// fail although the service is healthy. Call checkReload when an agent begins an action.
func (r *agentRun) checkReload() {
	s, value := r.m.services[r.op.Resource], r.op.Params["tune"]
	if !s.active() {
		return
	}
	switch actionName(r.op) {
	case "start", "migrate_from", "reload", "reload-agent":
		s.tunings = append(s.tunings, value)
	case "monitor", "promote":
		if !s.forgotten && !slices.Contains(s.tunings, value) {
			r.w.fail("G3", "an operation gets a new parameter before the reload", "%s of %s on %s", r.op.Action, s.name, r.m.name)
		}
	}
}
