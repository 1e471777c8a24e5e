// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/messaging"
)

// CIBReplaced handles the replacement of the whole CIB. The boolean argument is true if
// the configuration has changed.
func (d *Controller) CIBReplaced(configured bool, diffs []view.Difference) {
	d.writer.forgetVersion()
	d.transitions.reprobes.load()
	if configured {
		d.configChanged()
		d.transitions.invalidate("the configuration was replaced")
	}
	d.transitions.onStatusChanged(diffs)
	d.writer.runCallbacks(true)
	d.transitions.invalidate("the CIB was replaced")
	d.states.forgetWritten()
	d.states.markDirty()
	d.states.writeIdentity()
	d.states.syncQuorum()
	d.states.syncNodeStates()
	d.joins.rejoinAll()
	// The method rejoinAll covers only members that have been admitted. The call below covers members that are still
	// joining.
	d.joins.recoverErasedHistories(diffs)
}

// CIBChanged handles one change of the CIB.
func (d *Controller) CIBChanged(s view.Scope, diffs []view.Difference) {
	if s.Config {
		d.configChanged()
		d.states.syncWatchdog()
		d.states.syncNodeStates() // node states depend on the cluster options
		d.transitions.onConfigChange("configuration change")
	}
	if s.Tickets {
		d.transitions.invalidate("ticket change")
	}
	d.transitions.onStatusChanged(diffs)
	d.joins.recoverErasedHistories(diffs)
	if s.Config || !s.Routine {
		d.states.markDirty()
	}
	d.writer.runCallbacks(false)
}

// configChanged discards what was derived from the previous configuration.
func (d *Controller) configChanged() {
	d.transitions.forgetWatched()
	d.transitions.reprobes.configChanged()
	d.warnings.forgetDevices()
	d.claims.hasNews = true
	d.warnings.checkSettings()
}

// NodeGone handles the loss of a node's controller or of its ring membership.
func (d *Controller) NodeGone(n *peer.Node, why messaging.Reason) {
	d.transitions.failActionsOn(n)
	if why != messaging.ReasonProcDown {
		d.states.startExpiry(n)
	}
	d.transitions.invalidate("node " + n.Name + " left")
}

// MemberLeft handles a controller that left the controllers' process group.
func (d *Controller) MemberLeft(m messaging.MemberID, n *peer.Node, why messaging.Reason) {
	d.joins.forgetMember(m)
	if d.IsCrashLooping(n) {
		// The current transition does not depend on a node whose controller keeps crashing. Do not abort the transition
		// each time that controller crashes, because aborting would interrupt the recovery on other nodes.
		d.transitions.failActionsOn(n)
		d.transitions.schedule("the controller of " + n.Name + " keeps dying")
	} else {
		d.NodeGone(n, why)
	}
	d.joins.advanceState() // the join may have been waiting only for this member
}

// FenceDescribed resumes the work that waited for the metadata of a fence agent.
func (d *Controller) FenceDescribed() {
	d.warnings.recheckDevices()
}

// FenceHistoryCleared requests a scheduler run after the fencing history was cleared. The history might have
// contained an entry that explained why a recovery is blocked. If the recovery is still blocked, the new
// transition adds that entry again.
func (d *Controller) FenceHistoryCleared() { d.transitions.schedule("the fencing history was cleared") }

// OnRound handles a change of the group.
func (d *Controller) OnRound() {
	d.states.syncNodeStates()
	d.Emit(step.SetTimer{Name: timerRound, At: d.Now.Mono + d.ReportWaitLeft()})
}

// OnRoll handles a valid message of the roll call.
func (d *Controller) OnRoll(m *roll.Message, hasOpened bool) {
	d.claims.hasNews = d.claims.hasNews || m.Kind != roll.Stored
	isAboutNodes := m.Kind == roll.Report && d.Roll.HasAllReports() || m.Kind == roll.Down || m.Kind == roll.Leave
	if isAboutNodes && m.Machine.RemoteName() == "" {
		d.states.markDirty()
		d.states.syncNodeStates()
	}
	if hasOpened && d.fencer.awaitsOpenRound {
		d.fencer.awaitsOpenRound = false
		d.transitions.schedule("all nodes are accounted for")
	}
}
