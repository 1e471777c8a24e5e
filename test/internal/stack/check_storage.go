// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"slices"
	"time"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/fencing"
)

// This file checks storage fencing, which cuts a machine off from its disks and leaves it running. A
// service counts as active only while its machine has the disks.

// cutOffNewsTime is how long the cluster may need to react after a device has cut a member off.
const cutOffNewsTime = 2 * time.Second

// A storageStatus holds the history of a machine's access to the shared disks.
type storageStatus struct {
	cutOffAt   time.Duration // when a device last cut the machine off, or 0
	unfencedAt time.Duration // when a device last unfenced the machine, or 0
	stoppedAt  time.Duration // when a healthy service was last stopped here, or 0
	// disturbedAt is the time of the latest event that can justify a restart of the machine's services: a
	// storage fence agent ran against the machine, its stack started, or it had to stop them for lack of quorum.
	disturbedAt time.Duration
	// stopped maps each healthy service that was stopped here, and has not run anywhere since, to the time of its start.
	stopped map[string]time.Duration
}

// onCutOff records that a machine has lost its disks.
func (w *world) onCutOff(m *machine) {
	m.storage.cutOffAt = w.now
	w.noteFencingCause(m, "it was cut off from its disks")
	for _, s := range m.services { // map order does not affect the result
		s.spec.endedWithoutStop = true
	}
}

// onUnfenced checks that the services on a machine may get the disks back.
func (w *world) onUnfenced(m *machine, hadDisks bool) {
	if m.storage.unfencedAt < m.storage.disturbedAt {
		w.noteNewWork() // The node has waited for this unfencing, and resources may now move to it.
	}
	m.storage.unfencedAt = w.now
	if hadDisks || !m.hasDisks() {
		return
	}
	w.noteNewWork()
	for _, s := range m.sortedServices() {
		if !s.active() {
			continue
		}
		if s.startedElsewhere || s.promoted && s.promotedElsewhere {
			w.fail("G1", "a node got its disks back under a resource that was recovered elsewhere", "%s on %s", s.name, m.name)
		}
		w.checkInstanceLimit(m, s.name, s.spec.maxInstances(), "unfenced", func(*service) bool { return true })
		if s.promoted {
			w.checkInstanceLimit(m, s.name, 1, "unfenced", func(o *service) bool { return o.promoted })
		}
	}
}

// noteTakeover records that machine m starts or promotes an instance that may still run on machines without disks.
func (w *world) noteTakeover(m *machine, instance string, promotes bool) {
	for _, o := range w.machines {
		if s := o.services[instance]; o != m && s.active() && !o.hasDisks() && m.hasDisks() {
			s.startedElsewhere = s.startedElsewhere || s.spec.maxInstances() == 1
			s.promotedElsewhere = s.promotedElsewhere || promotes && s.promoted
		}
	}
}

// checkDisks checks that a machine has its disks when it starts, promotes or receives a service. The check
// applies only if the cluster can know better: the machine is a member, and is not being fenced. A node that has heard
// of its fencing can still run a start that was ordered earlier, and then stops the service.
func (w *world) checkDisks(m *machine, instance string) {
	if m.hasDisks() || !m.isHealthy() || m.managingNode().controller.said.isFenced || w.isSplit() || w.now < m.storage.cutOffAt+cutOffNewsTime {
		return
	}
	pending := func(e crmd.FenceEvent) bool { return e.State == fencing.StatePending && e.Action != "on" }
	if !slices.ContainsFunc(m.managingNode().controller.core.FenceHistory(m.name), pending) {
		w.fail("G1", "a resource was started on a node without disks", "%s on %s", instance, m.name)
	}
}

// isSplit reports whether the nodes of a two-node cluster cannot reach each other.
func (w *world) isSplit() bool { return w.cfg.twoNode() && w.nodes[0].side != w.nodes[1].side }

// noteHealthyStop records the stop of a healthy service, which may turn out to be part of a needless restart.
func (m *machine) noteHealthyStop(s *service) {
	if m.storage.stopped == nil {
		m.storage.stopped = map[string]time.Duration{}
	}
	m.storage.stopped[s.name], m.storage.stoppedAt = s.startedAt, m.w.now
}

// checkRestart checks that an unfencing does not restart a service on a machine that has had its disks all along.
// It runs when an instance starts. A failure, an administrator's change or a prerequisite can justify the restart.
func (w *world) checkRestart(m *machine, r *resource, instance string) {
	st := &m.storage
	startedAt, stopped := st.stopped[instance]
	for _, o := range w.machines {
		if o == m || r.maxInstances() == 1 {
			delete(o.storage.stopped, instance)
		}
	}
	undisturbed := startedAt > max(st.disturbedAt, w.recovery.changedUntil) && !w.recovery.anyFault && r.first == nil
	if stopped && undisturbed && st.unfencedAt > startedAt {
		w.failWithin(m.limitOfRestart(r, startedAt), "G3", "an unfencing restarted a resource on a node that was never cut off",
			"%s on %s", instance, m.name)
	}
}

// noteMinority records that the members of a new ring must stop their services if the ring has no quorum.
func (w *world) noteMinority(r *ring) {
	if w.cfg.twoNode() || w.isMajority(len(r.members)) || w.cfg.line.text("no-quorum-policy", "") == "freeze" {
		return
	}
	for _, b := range r.members {
		b.m.storage.disturbedAt = w.now
	}
}

// waitsForUnfencing reports whether a member cannot be unfenced, and the status says why. That is the case if a
// storage device is broken or has used up its attempts, or if the other node of a two-node cluster is absent and may
// be using the disks. Until the member is unfenced, it is not probed, so resources cannot start elsewhere either.
func (w *world) waitsForUnfencing(able []*machine) bool {
	broken := slices.ContainsFunc(w.cfg.devices, func(d *device) bool { return d.circuit.isStorage() && d.isBroken(w.now) })
	alone := w.cfg.hasStorage() && w.cfg.twoNode() && len(able) == 1
	return slices.ContainsFunc(able, func(m *machine) bool {
		return (broken || hasGivenUpUnfencing(able, m)) && showsFencingFailure(able[0], m, errDevice.Error()) ||
			alone && showsFencingFailure(able[0], m, "is absent and may have fenced")
	})
}
