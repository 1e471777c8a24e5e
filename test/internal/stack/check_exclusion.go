// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "slices"

// This file checks two guarantees at the moment when an agent begins an action: that no
// resource is active twice (G1), and that fencing precedes recovery (G2).

// checkStart checks that an instance may start on a machine.
func (w *world) checkStart(m *machine, r *resource, instance string) {
	w.checkDisks(m, instance)
	w.checkRestart(m, r, instance)
	w.noteTakeover(m, instance, false)
	w.checkInstanceLimit(m, instance, r.maxInstances(), "started", func(*service) bool { return true })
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
		w.fail("G1", "a resource started before what it depends on", "%s on %s, without %s", instance, m.name, r.first.name)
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
			if then.spec.first == r && then.healthy() && !then.waived && !then.leaked && o.hasDisks() && inSameGroup(m, o) {
				w.failWithin(w.limitOfStopUnder(then, o), "G1", "a resource was started under one that depends on it",
					"%s on %s, under %s on %s", instance, m.name, then.name, o.name)
			}
		}
	}
}

func (w *world) checkPromote(m *machine, s *service) {
	w.checkDisks(m, s.name)
	w.noteTakeover(m, s.name, true)
	w.checkInstanceLimit(m, s.name, 1, "promoted", func(o *service) bool { return o.promoted })
}

// checkArrival is called when a service arrives through a live migration. It checks that the service is not active on
// another machine.
func (w *world) checkArrival(m *machine, s *service) {
	for _, o := range w.machines {
		rival := o.services[s.name]
		if s.spec.maxInstances() == 1 && rival.active() && !rival.waived && !s.waived && o.hasDisks() && m.hasDisks() {
			w.fail("G1", "a migration has delivered a resource that runs elsewhere", "%s on %s and %s", s.name, m.name, o.name)
		}
	}
}

// checkLeak checks a service that has survived its stop action. The service must not also be active on another machine.
func (w *world) checkLeak(m *machine, s *service) {
	for _, o := range w.machines {
		if o != m && s.spec.maxInstances() == 1 && o.services[s.name].active() {
			w.fail("G1", "started twice after a stop with the wrong parameters", "%s on %s and %s", s.name, o.name, m.name)
		}
	}
}

// checkInstanceLimit checks that machine m may run a resource instance in the given role. The check
// fails if the instance already has that role on the maximum number of other machines.
func (w *world) checkInstanceLimit(m *machine, instance string, limit int, role string, inRole func(*service) bool) {
	rivals := 0
	for _, o := range w.machines {
		if o == m || !o.hasDisks() || !m.hasDisks() {
			continue
		}
		s := o.services[instance]
		ghost := !o.on || limit == 1 && !(s.active() && inRole(s)) && !sameRing(m, o)
		if ghost {
			s = o.fencingStatus.lostServices[instance]
		}
		if !s.active() || !inRole(s) || s.waived {
			continue
		}
		deceived := (isDeceived(o) || isDeceived(o.managingNode())) && !inSameGroup(m, o)
		if !s.leaked && (deceived || w.isAssumedStopped(o) || w.isAssumedStopped(m)) {
			s.waived = true
			continue
		}
		rivals++
		switch {
		case rivals < limit:
		case !o.on:
			w.fail("G2", role+" although the node that went down is not fenced",
				"%s on %s, after %s", instance, m.name, o.name)
		case ghost:
			w.fail("G2", role+" although the lost node is not fenced", "%s on %s, after %s", instance, m.name, o.name)
		case s.leaked:
			w.fail("G1", role+" twice after a stop with the wrong parameters", "%s on %s and %s", instance, m.name, o.name)
		case !inSameGroup(m, o):
			w.fail("G2", role+" although the lost node runs on", "%s on %s and %s", instance, m.name, o.name)
		default:
			w.fail("G1", role+" on too many nodes", "%s on %s and %s", instance, m.name, o.name)
		}
	}
}

// isDeceived reports whether the cluster is allowed to believe, wrongly, that a machine has been fenced. That is the
// case after a false report from a fence device. Such a machine still runs its resources, and still starts resources on
// its remote nodes.
func isDeceived(m *machine) bool { return m != nil && m.fencingStatus.deception != undeceived }

// isAssumedStopped reports whether the cluster may assume that a machine runs no resources. That is
// the case if there is a reason to fence the machine, but fencing is disabled.
func (w *world) isAssumedStopped(m *machine) bool {
	return w.cfg.fencing == "none" && m.fencingStatus.cause != ""
}

// inSameGroup reports whether the controllers that manage the two machines are members of the same process group,
// and can therefore communicate.
func inSameGroup(a, b *machine) bool {
	a, b = a.managingNode(), b.managingNode()
	return a != nil && b != nil && a.inGroup() && b.inGroup() && a.bus.ring == b.bus.ring
}

func sameRing(a, b *machine) bool {
	a, b = a.managingNode(), b.managingNode()
	return a == nil || b == nil || a.bus == nil || b.bus == nil || a.bus.ring == b.bus.ring
}

// inGroup reports whether the node's controller has joined the controllers' process group.
func (m *machine) inGroup() bool {
	return m.procs[messagingDaemon].alive() && m.procs[controllerDaemon].alive() && m.bus.groups[controllerGroup] != nil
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

// checkStop checks that a service may be stopped or demoted.
func (w *world) checkStop(m *machine, s *service, action string) {
	if !s.healthy() || !m.hasDisks() {
		return
	}
	if action == "stop" {
		m.noteHealthyStop(s)
	}
	if w.noCauseToStop {
		w.fail("G3", "a healthy resource was stopped without a cause", "%s of %s on %s", action, s.name, m.name)
	}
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
			if inTheWay && (o == m || !then.spec.beside && canWait) {
				w.failWithin(w.limitOfStopUnder(then, o), "G1", "a resource was stopped under one that depends on it",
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
				if o != guest && then.spec.first == s.spec && then.healthy() {
					w.failWithin(w.limitOfStopUnder(then, o), "G1", "a container was stopped under a dependent of its guest",
						"%s on %s, under %s on %s", container.name, host.name, then.name, o.name)
				}
			}
		}
	}
}
