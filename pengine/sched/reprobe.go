// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "github.com/quorate/quorate/pengine/status"

// needsReprobe reports whether a primitive must be probed on a node although it has a history there; see
// [status.ReprobeAttr]. The probe expects the state that the history shows, so it disturbs nothing unless that state has
// changed.
//
// Nobody can start a connection or a fence device by hand. A resource that has failed or has another agent now is
// stopped in any case, and a probe must not make it look healthy.
func (r *rsc) needsReprobe(n *node) bool {
	if !n.ListsForReprobe(r.Resource) || r.Any(status.IsConnection|status.FenceDevice) || !r.Probed.Has(n) {
		return false
	}
	return !r.activeOn(n) || !r.Is(status.Failed) && !r.hasOtherAgent(r.s.c.History(n.Name, r.PrintableID()))
}

// prepareReprobe completes a probe for which [rsc.needsReprobe] is true.
func (r *rsc) prepareReprobe(probe *action, n *node) {
	// A pending record would replace the entry that shows the resource's state.
	probe.meta.set("record-pending", "false")
	// The probe's entry counts as a start, after which the recurring operations have to begin again.
	for _, a := range r.actions {
		if a.node == n && a.isRecurring() {
			a.set(reschedule)
		}
	}
}

// orderMonitorsAfterReprobe makes the recurring operations of a resource wait for a repeated probe. A monitor would
// otherwise count it as a failure if the service was stopped, demoted or promoted by hand.
func orderMonitorsAfterReprobe(probe *action) {
	if probe.node == nil || !probe.rsc.needsReprobe(probe.node) {
		return
	}
	for _, a := range probe.rsc.actions {
		if a.node == probe.node && a.isRecurring() {
			order(probe, a, relOrdered)
		}
	}
}

func (a *action) isRecurring() bool { return a.intervalMS() > 0 && a.task != taskCancel }
