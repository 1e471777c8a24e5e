// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package nodes

import "time"

// A node can reboot and return while a fence agent is still running against it. If the
// agent then reports success, there are two possible explanations. Either the device
// caused that reboot and answered slowly, or it has just switched off the rebooted
// machine. Fencing the node again is safe in both cases. But if the agent takes longer
// than the machine needs to boot, every fencing would hit a rebooted machine and cause yet
// another fencing.
//
// The DC therefore probes the rebooted node, but starts nothing there until the fence device has
// answered. If the probes find no resources and the node is lost at about the time of the answer,
// the node counts as fenced. This is safe under both explanations, because the node runs no
// resources. In all other cases the node is fenced again.

// lateAnswerLimit limits the time between the loss of a node and a device's answer.
// Within this limit, the device counts as the cause of the loss.
const lateAnswerLimit = 5 * time.Second

// A lateReport is a successful result that arrived after its target had rebooted.
type lateReport struct {
	Report
	orderedAt time.Duration // when the first device of the operation was ordered to act
	arrived   Mark          // not set if there is no such result
}

// MayGetResources records that the node was ordered to run a resource operation other than
// a probe.
func (r *Record) MayGetResources(now time.Duration) { r.usedAt, r.usedBoot = now, r.identity.boot }

// MayGetMigration records that another node was ordered to migrate a resource to this one. Unlike the node's own
// operations, the migration can outlast a reboot of the node.
func (r *Record) MayGetMigration(now time.Duration) { r.migrationAt = now }

// BeginProbe records that the node was ordered to run a probe. The operations of earlier boots then stop
// counting: they ended with their boot, and the probe shows that the DC no longer sees their history.
func (r *Record) BeginProbe() {
	if r.Outlived(r.usedBoot) && !r.Away() {
		r.usedAt = 0
	}
}

// MayHaveMissedOrders notes that another DC may have given the node resources without this
// controller's knowledge. The node's next join ends the uncertainty, because the node then
// reports what it runs.
func (r *Record) MayHaveMissedOrders(now time.Duration) { r.missedAt = now }

// FenceLate records a successful fencing result that arrived after the node had rebooted. See
// [Record.ConfirmLate].
func (r *Record) FenceLate(report Report, orderedAt, now time.Duration) {
	r.late = lateReport{Report: report, orderedAt: orderedAt, arrived: MarkAt(now)}
}

// Heard notes a message from the node's controller. The message shows that the node is
// alive despite any earlier fencing result.
func (r *Record) Heard() { r.late = lateReport{} }

// HasLate reports whether there is a late fencing result for [Record.ConfirmLate] to
// consider.
func (r *Record) HasLate() bool { return r.late.arrived.Set }

// ConfirmLate marks a lost node as fenced on the basis of a result from [Record.FenceLate]. The
// node must have been lost at about the time of that result. Its present boot must also have
// received no resources since the fence device was ordered to act.
//
// The "empty" argument is true if the CIB shows that the node has been probed and runs nothing. The
// argument is ignored until the node has joined, because until then the CIB still holds the
// operation history from before the reboot.
func (r *Record) ConfirmLate(empty bool, now time.Duration) (confirmed bool) {
	late := r.late
	if !late.arrived.Set || r.isPresent() {
		return false
	}
	r.late = lateReport{}
	explained := late.arrived.At <= r.identity.leftAt+lateAnswerLimit && r.identity.leftAt < late.LeaveBy
	joined := r.identity.joinedAt > late.orderedAt && r.identity.joinedAt > r.missedAt && r.identity.joinedAt > r.identity.enteredAt
	if !r.Is(Lost) || !explained || !joined || !empty || max(r.usedAt, r.migrationAt) >= late.orderedAt {
		return false
	}
	r.Fence(late.Report, now)
	return true
}
