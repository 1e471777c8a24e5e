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
	if !hadDisks || m.storage.unfencedAt < m.fencingStatus.startedAt {
		w.noteNewWork() // The node has waited for this unfencing, and resources may now move to it.
	}
	m.storage.unfencedAt = w.now
	if hadDisks || !m.hasDisks() {
		return
	}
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
// Unfencing is ordered before those actions, so this check belongs to guarantee G3.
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
		w.fail("G3", "a resource was started on a node without disks", "%s on %s", instance, m.name)
	}
}

// isSplit reports whether the nodes of a two-node cluster cannot reach each other.
func (w *world) isSplit() bool { return w.cfg.twoNode() && w.nodes[0].side != w.nodes[1].side }
