// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

// This file checks two guarantees at the moment when an agent begins an action: that no
// resource is active twice (G1), and that fencing precedes recovery (G2).

// checkStart checks that an instance may start on a machine.
func (w *world) checkStart(m *machine, r *resource, instance string) {
	if s := m.services[instance]; s != nil && w.saboteur != nil {
		s.forgotten = true // The saboteur may start a running service again, with parameters that have changed since.
	}
	w.checkDisks(m, instance)
	w.noteTakeover(m, instance, false)
	w.checkInstanceLimit(m, instance, r.maxInstances(), "started", func(*service) bool { return true })
	w.checkStartOrder(m, r, instance)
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
		if !s.leaked && w.isBelievedStopped(o, m) {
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

// isBelievedStopped reports whether machine m may wrongly believe that machine o runs nothing, because a device has lied
// or fencing is disabled. Nothing is promised then. This function lets a written scenario pin all other behavior.
func (w *world) isBelievedStopped(o, m *machine) bool {
	isFalselyFenced := func(m *machine) bool { return m != nil && m.fencingStatus.falselyFenced }
	deceived := (isFalselyFenced(o) || isFalselyFenced(o.managingNode())) && !inSameGroup(m, o)
	return w.cfg.isPinned() && (deceived || w.isAssumedStopped(o) || w.isAssumedStopped(m))
}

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
