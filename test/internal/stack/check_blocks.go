// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/fencing"
)

// This file holds the closed list of reasons for which a recovery may wait under guarantee G4. A block counts only if
// the simulated machines confirm its reason and the status names it. If it lasts, the checker applies the remedy that
// the status gives, and the cluster must then recover.

// maxFencingAttempts is the default of stonith-max-attempts.
const maxFencingAttempts = 10

// A block is a reason for which the cluster cannot recover by itself.
type block struct {
	reason string
	remedy func()
}

// findBlock returns the block that holds up the given nodes, or nil.
func (w *world) findBlock(able []*machine) *block {
	if len(able) == 0 {
		if w.lacksQuorum() {
			return &block{"there is no quorum", w.startAllNodes}
		}
		return nil
	}
	if w.lacksVoters(able) && !slices.ContainsFunc(able, func(m *machine) bool { return !m.showsOutdatedCIB() }) {
		return &block{"an absent node may have a newer CIB", w.startAllNodes}
	}
	for _, m := range w.machines {
		if b := w.findFencingBlock(m, able); b != nil {
			return b
		}
		if b := w.findUnfencingBlock(m, able); b != nil {
			return b
		}
	}
	return nil
}

// lacksQuorum reports whether no running controller has quorum, and none of them claims to have it.
func (w *world) lacksQuorum() bool {
	return !slices.ContainsFunc(w.nodes, func(m *machine) bool {
		return m.inGroup() && (m.bus.quorate() || m.controller.core.Status().Quorate)
	})
}

// lacksVoters reports whether a CIB daemon is absent, and the others are not a majority of those that can have stored
// the last write.
func (w *world) lacksVoters(able []*machine) bool {
	voters, present, isAnyAbsent := 0, 0, false
	for _, m := range w.nodes {
		isPresent := slices.Contains(able[0].bus.ring.members, m.bus) && m.procs[cibDaemon].running()
		isAnyAbsent = isAnyAbsent || m.configured && !isPresent
		if m.configured || m.fencingStatus.isVoter {
			voters++
		}
		if isPresent && m.fencingStatus.isVoter {
			present++
		}
	}
	return isAnyAbsent && 2*present <= voters && !w.cfg.twoNode()
}

// showsOutdatedCIB reports whether crm_mon on the node shows "Recovery Blocked" because the DC's CIB may be outdated.
func (m *machine) showsOutdatedCIB() bool {
	root := m.cib.core.Root()
	dc := document.Get(root, "dc-uuid")
	return dc != "" && len(attrs.Find(root, attrs.Place{Scope: attrs.ScopeStatus, NodeID: dc, Name: crmd.AttrOutdatedCIB})) > 0
}

// findFencingBlock returns a block if a machine cannot be fenced.
func (w *world) findFencingBlock(m *machine, able []*machine) *block {
	if w.cfg.fencing == "none" || !w.mayNeedFencing(m, able) {
		return nil
	}
	isShown, text := showsFailedFencing(able, m, false)
	remedy := func() { w.switchOffAndConfirm(m) }
	switch {
	case !isShown:
	case !w.canFence(able, m) || m.fencingStatus.failedRuns >= maxFencingAttempts:
		return &block{"no device fences " + m.name, remedy}
	case (w.cfg.fencing == "watchdog" || w.cfg.hasSBD()) && w.mayLackWatchdog(m, able) && strings.Contains(text, "stonith_admin --confirm"):
		return &block{m.name + " may not reset itself", remedy}
	case w.cfg.twoNode() && w.cfg.hasStorage() && len(able) == 1 && strings.Contains(text, "stonith_admin --confirm "+m.name):
		return &block{m.name + " is absent and may have the disks", remedy}
	}
	return nil
}

// mayLackWatchdog reports whether the given nodes cannot know that an absent machine has an armed watchdog.
func (w *world) mayLackWatchdog(m *machine, able []*machine) bool {
	st := &m.fencingStatus
	isDetached := m.on && !m.enabled && m.mayHaveServices()
	// A node that has been absent since a cold start might have disarmed its watchdog during maintenance.
	isUnseen := !slices.ContainsFunc(able, func(o *machine) bool { return o.fencingStatus.startedAt < st.memberAt })
	return m.remote != nil || isDetached || st.leftUnarmed || !st.armedWithQuorum || w.ledger.wiped ||
		isUnseen && w.recovery.wasUnmanaged
}

// findUnfencingBlock returns a block if a member cannot be unfenced. The member is not probed until then, so resources
// cannot start on other nodes either.
func (w *world) findUnfencingBlock(m *machine, able []*machine) *block {
	if !w.cfg.hasStorage() || !m.isHealthy() {
		return nil
	}
	isShown, _ := showsFailedFencing(able, m, true)
	isBroken := func(d *device) bool { return d.circuit.isStorage() && d.isBroken(w.now) }

	switch {
	case !isShown:

	case slices.ContainsFunc(w.cfg.devices, isBroken) || m.fencingStatus.failedRuns >= maxFencingAttempts:
		return &block{"no device unfences " + m.name, func() {
			for _, d := range w.cfg.devices {
				d.until = 0
			}
			w.unfenceByHand(Line{Verb: "unfence"}.withArg("node", m.name))
		}}
	}
	return nil
}

// showsFailedFencing reports whether the fencing history shows that the last fencing or unfencing of a machine has failed or
// is pending. It also returns the reason of the last failure.
func showsFailedFencing(able []*machine, target *machine, isUnfencing bool) (isShown bool, reason string) {
	for _, e := range able[0].controller.core.FenceHistory(target.name) {
		switch {
		case isUnfencing != (e.Action == "on"):
		case e.State == fencing.StatePending:
			isShown = true
		default:
			return isShown || e.State == fencing.StateFailed, e.Reason
		}
	}
	return isShown, ""
}

// checkBlock applies the remedy of a block that has outlasted the time for a recovery. It reports whether the run has
// to wait for that. Written scenarios get no remedy, because they observe the block themselves.
func (w *world) checkBlock(b *block) bool {
	rc := &w.recovery
	if w.cfg.isPinned() || !w.isPromised("G4") {
		return false
	}
	if w.now > w.busyUntil {
		rc.blockedFor += tickInterval
	}
	switch {
	case rc.blockedFor <= w.recoveryLimit():
	case slices.ContainsFunc(w.nodes, func(m *machine) bool { return m.frozen > 0 }): // The model cannot end a pause early.
	case slices.Contains(rc.remedied, b.reason):
		w.fail("G4", "a remedy does not end a block", "%s", b.reason)
	default:
		w.logf(nil, "REMEDY for: %s", b.reason)
		rc.remedied, rc.remedies = append(rc.remedied, b.reason), rc.remedies+1
		w.promise.commands++
		w.promise.scope.isLimited = false
		w.afterFault(0, b.remedy)
	}
	return true
}

// startAllNodes powers on and reconnects all nodes, and starts the daemons that are not running.
func (w *world) startAllNodes() {
	for _, m := range w.nodes {
		for _, d := range w.cfg.devices {
			if !d.circuit.isStorage() {
				d.outlets[m] = true
			}
		}
		m.side, m.absent, m.looping = 0, [daemons]time.Duration{}, [daemons]crashLoop{}
		m.restorePower()
		for d := range daemons {
			m.startLater(d, time.Second)
		}
	}
	w.network.updateRings()
}

// switchOffAndConfirm switches a machine off for good, and runs stonith_admin --confirm once the cluster has noticed.
func (w *world) switchOffAndConfirm(m *machine) {
	m.plans++
	m.fencingStatus.unplugged = true
	m.powerOff("the administrator switched it off")
	w.afterFault(5*w.cfg.token+10*time.Second, func() {
		if able := w.healthyQuorateNodes(); len(able) > 0 {
			w.confirmFencing(Line{Verb: "confirm"}.withArg("node", m.name).withArg("via", able[0].name))
		}
	})
}
