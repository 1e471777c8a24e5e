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

// lateAnswerLimit is the longest allowed time between the loss of a node and a fence device's report of success. If the
// report comes later, the device does not count as the cause of the loss.
const lateAnswerLimit = 5 * time.Second

// A lateReport is a successful result that arrived after its target had rebooted.
type lateReport struct {
	Report
	orderedAt time.Duration // when the operation's first device was told to act
	answered  Mark          // when the last device reported that the node was off; unset if no device has
}

// MayGetResources records that the DC has told the node to run a resource operation other than a probe.
func (r *Record) MayGetResources(now time.Duration) { r.usedAt, r.usedBoot = now, r.identity.boot }

// MayGetMigration records that the DC has told another node to migrate a resource to this node. Unlike this node's
// own operations, the migration can continue after this node has rebooted.
func (r *Record) MayGetMigration(now time.Duration) { r.migrationAt = now }

// BeginProbe records that the DC has told the node to run a probe. If the node has rebooted and rejoined since the last
// call of [Record.MayGetResources], the node again counts as having no resources. This is safe for two reasons. The
// reboot has stopped all resources on the node, and the probe shows that the DC no longer relies on the old operation
// history.
func (r *Record) BeginProbe() {
	if r.Outlived(r.usedBoot) && !r.Away() {
		r.usedAt = 0
	}
}

// MayHaveMissedOrders records that another DC might have started resources on the node without this controller's
// knowledge. The node's next join ends the uncertainty, because the node then reports what it runs.
func (r *Record) MayHaveMissedOrders(now time.Duration) { r.missedAt = now }

// FenceLate records a successful fencing result that arrived after the node had rebooted. See
// [Record.ConfirmLate].
func (r *Record) FenceLate(report Report, orderedAt, answeredAt time.Duration) {
	r.late = lateReport{Report: report, orderedAt: orderedAt, answered: MarkAt(answeredAt)}
}

// Heard records that a message has arrived from the node's controller. The message proves that the node is alive,
// despite any earlier fencing result.
func (r *Record) Heard() { r.late = lateReport{} }

// HasLate reports whether there is a late fencing result for [Record.ConfirmLate] to
// consider.
func (r *Record) HasLate() bool { return r.late.answered.Set }

// ConfirmLate marks a lost node as fenced if the late fencing result from [Record.FenceLate]
// explains the loss. Two conditions must hold: the node was lost at about the time of that
// result, and no resource has been sent to the node since the fence device was told to act.
//
// The argument "empty" is true if the CIB shows that the node has been probed and runs no
// resources. ConfirmLate trusts this argument only if the node has joined after its reboot.
// Until the node joins, the CIB still holds the operation history from before the reboot.
func (r *Record) ConfirmLate(empty bool, now time.Duration) (confirmed bool) {
	late := r.late
	if !late.answered.Set || r.isPresent() {
		return false
	}
	r.late = lateReport{}
	explained := late.answered.At <= r.identity.leftAt+lateAnswerLimit && r.identity.leftAt < late.LeaveBy
	joined := r.identity.joinedAt > late.orderedAt && r.identity.joinedAt > r.missedAt && r.identity.joinedAt > r.identity.enteredAt
	if !r.Is(Lost) || !explained || !joined || !empty || max(r.usedAt, r.migrationAt) >= late.orderedAt {
		return false
	}
	r.Fence(late.Report, now)
	return true
}
