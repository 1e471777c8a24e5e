// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"slices"
	"time"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/fencing"
)

// This file checks storage fencing, which cuts a machine off from the shared disks but leaves it running. A service
// counts as active only while its machine can access those disks.

// cutOffNewsTime is how long the cluster may take to react when a member loses its access to shared storage through
// fencing.
const cutOffNewsTime = 2 * time.Second

// A storageStatus holds the history of a machine's access to the shared disks.
type storageStatus struct {
	cutOffAt   time.Duration // when a device last cut the machine off, or 0
	unfencedAt time.Duration // when a device last unfenced the machine, or 0
	stoppedAt  time.Duration // when a healthy service was last stopped here, or 0
	// disturbedAt is the time of the latest event that can justify restarting the machine's services. Three kinds
	// of events count. The first is a run of a storage fence agent against the machine. The second is a start of
	// the machine's cluster daemons or of the whole cluster. The third is a loss of quorum that forces the
	// services to stop.
	disturbedAt time.Duration
	// The field "stopped" lists the services that the cluster stopped on this machine while they were healthy. A
	// service is removed from the map when it starts again. Each value is the time at which the service had
	// originally started.
	stopped map[string]time.Duration
}

// onCutOff records that a machine has lost access to the shared disks.
func (w *world) onCutOff(m *machine) {
	m.storage.cutOffAt = w.now
	w.noteFencingCause(m, "it was cut off from its disks")
	for _, s := range m.services { // map order does not affect the result
		s.spec.endedWithoutStop = true
	}
}

// onUnfenced checks that it was safe to restore a machine's access to the shared disks. It is unsafe if the machine
// still runs a service that has been recovered on another machine.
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

// noteTakeover is called when machine m starts or promotes an instance. If copies of the instance still run on
// machines that are fenced from storage, noteTakeover marks those copies as recovered elsewhere.
func (w *world) noteTakeover(m *machine, instance string, promotes bool) {
	for _, o := range w.machines {
		if s := o.services[instance]; o != m && s.active() && !o.hasDisks() && m.hasDisks() {
			s.startedElsewhere = s.startedElsewhere || s.spec.maxInstances() == 1
			s.promotedElsewhere = s.promotedElsewhere || promotes && s.promoted
		}
	}
}

// checkDisks checks that a machine can access the shared disks when a service is started, promoted or migrated there.
//
// The check is skipped if the machine is not a healthy member or is being fenced, because the cluster cannot
// prevent the action in those cases. For example, a start might have been requested before the node learned that
// it was fenced. The node then still runs the start, and stops the service afterward.
func (w *world) checkDisks(m *machine, instance string) {
	if m.hasDisks() || !m.isHealthy() || m.managingNode().controller.said.isFenced ||
		w.isSplit() || w.now < m.storage.cutOffAt+cutOffNewsTime {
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

// checkRestart detects needless restarts caused by unfencing, and is called whenever an instance starts. If a machine
// has never lost access to storage, unfencing the machine must not restart its services. A restart is allowed if it
// could be due to a failure, a configuration change or an ordering dependency.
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

// noteStackStart records that a machine needs unfencing because its daemons are starting. If no cluster node is
// running, the remote nodes need unfencing too, because the cluster has lost its record that they were unfenced.
func (m *machine) noteStackStart() {
	m.storage.disturbedAt = m.w.now
	if m.remote == nil && !slices.ContainsFunc(m.w.nodes, func(o *machine) bool { return o.enabled }) {
		for _, far := range m.w.remotes {
			far.storage.disturbedAt = m.w.now
		}
	}
}

// noteMinority handles a new ring that has no quorum. It records that the ring's members and their remote nodes
// have to stop their services.
func (w *world) noteMinority(r *ring) {
	if w.cfg.twoNode() || w.isMajority(len(r.members)) || w.cfg.line.text("no-quorum-policy", "") == "freeze" {
		return
	}
	for _, b := range r.members {
		b.m.storage.disturbedAt = w.now
		for _, far := range w.remotes {
			if far.remote.holder == b.m {
				far.storage.disturbedAt = w.now
			}
		}
	}
}

// waitsForUnfencing reports whether recovery is blocked because a member cannot be unfenced. The member is not probed
// until it is unfenced, so resources cannot start on other nodes either.
//
// The function returns true only if the fencing history gives one of two valid reasons. The first reason is that a
// storage device is broken or has reached its retry limit. The second reason is that the peer in a two-node
// cluster is absent and might be using the disks.
func (w *world) waitsForUnfencing(able []*machine) bool {
	broken := slices.ContainsFunc(w.cfg.devices, func(d *device) bool { return d.circuit.isStorage() && d.isBroken(w.now) })
	alone := w.cfg.hasStorage() && w.cfg.twoNode() && len(able) == 1
	return slices.ContainsFunc(able, func(m *machine) bool {
		return (broken || hasGivenUpUnfencing(able, m)) && showsFencingFailure(able[0], m, errDevice.Error()) ||
			alone && showsFencingFailure(able[0], m, "is absent and may have fenced")
	})
}
