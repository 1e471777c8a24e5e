// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package nodes

import (
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/messaging"
)

// A fence device can report success while the node is still in the ring. There are three
// possible causes: the ring is slow to notice the loss, the device switched off the wrong
// machine, or the device only cuts nodes off from storage or the network.
//
// Such a report is therefore confirmed in only two cases. In the first case, the node leaves the ring in time. In
// the second case, the node's controller exits, and the CIB shows that all resources on the node have stopped. The
// exit alone proves nothing, because the controller might already have been shutting down in maintenance mode,
// which leaves resources running. Watchdog fencing and SBD fencing have additional rules; see [Report.ProvesIdle]
// and [Report.CoversReturn]. The first case includes a node that has already left and returned; see returned.go.

// A Report is a successful fencing result together with the deadlines for confirming that
// the target is down.
type Report struct {
	Event fencing.Event
	// CutsOff is set if the device only revokes access to storage or the network, and leaves the machine running.
	CutsOff bool
	// NeedsUnfencing is set if any device of the fencing level only revokes access, so the machine may still be
	// running.
	NeedsUnfencing bool
	// ProvesIdle is set if the fencing result proves that no resources are running on the node, even if the machine was
	// not reset. Such a fencing can be confirmed even while the node stays in the ring, as long as the node has no
	// controller.
	ProvesIdle bool
	// CoversReturn is set if the fencing is still valid although the node has returned to the ring. This is the case if
	// a poison pill was in the node's SBD slot when the node returned. If a node finds a pill at boot, it does not
	// start its controller until the fence agent has finished. The node therefore cannot have started resources. The
	// fencing stays valid only as long as the node has no controller.
	CoversReturn bool
	// Ordered is the time at which the fencing was ordered. It is set only if the result names no boot and does not
	// cover a boot that began after that time.
	Ordered Mark
	// ReturnCountsFrom is the earliest time at which the node's return to the ring can confirm the report; see
	// returned.go. If it is unset, no return does.
	ReturnCountsFrom Mark
	// LeaveBy is the deadline for the node to leave the ring. A machine that was really
	// switched off leaves before this time. A node that leaves later has survived the fencing,
	// and might still be running.
	LeaveBy time.Duration
	// Deadline is the time by which a node that survived the fencing must have stopped its
	// resources or reset itself.
	Deadline time.Duration

	at         time.Duration      // when the report arrived
	controller messaging.MemberID // the node's controller at the time of the report
	exited     bool               // a controller has exited since the report, so the machine has survived
	announced  bool               // the DC has announced its Verdict on this report
}

// Report returns the fencing report that led to the current state. It is valid in the
// states Unconfirmed, CutOff and Fenced.
func (r *Record) Report() Report { return r.report }

// Fence records that the node was fenced during its current boot.
func (r *Record) Fence(report Report, now time.Duration) {
	r.AwaitsUnfencing = r.AwaitsUnfencing || report.CutsOff || report.NeedsUnfencing
	in := fenceReported
	switch {
	case report.Event.Manual() && r.hasController() && r.inRing:
		return // The node came back while the administrator's confirmation was in transit.
	case report.Event.Manual(), !r.isPresent(), r.Is(Stopped, Fenced), r.returnConfirms(report),
		(report.ProvesIdle || report.CoversReturn) && !r.hasController():
		in = fenceConfirmed
	case r.Is(Unconfirmed):
		return // A second report does not extend the deadlines.
	case report.CutsOff && (!r.hasController() || r.Is(CutOff) && r.controller == r.report.controller):
		in = cutOffConfirmed
	}
	report.controller, report.at = r.controller, now
	r.report = report
	r.Apply(in, now)
	r.isUnverified = false
}

// hasLaterController reports whether the node's current controller started after the fencing report, and therefore
// never received the report.
func (r *Record) hasLaterController() bool {
	return r.hasController() && r.controller != r.report.controller
}

// endReport stops treating the node as fenced if the node's controller started after the fence device reported success.
// Call it whenever a DC might have allowed that new controller to join. That DC might not have known of the fencing,
// and might have unfenced the node and started resources on it.
func (r *Record) endReport(now time.Duration) {
	if r.hasLaterController() {
		r.Apply(readmitted, now)
	}
}

// JoinedAfter reports whether a controller of the node has completed a join after the given time.
func (r *Record) JoinedAfter(at time.Duration) bool { return r.identity.joinedAt > at }

// OnlyReenteredAfter reports whether the node returned to the ring after the given time, but its controller has not
// joined the cluster since that time.
func (r *Record) OnlyReenteredAfter(at time.Duration) bool {
	return r.Away() && r.identity.enteredAt > at && !r.JoinedAfter(at)
}

// IsFenced reports whether an earlier fencing still covers the node, so that no device has to run again.
func (r *Record) IsFenced() bool {
	return r.Is(Fenced, CutOff) && !r.hasController() && !r.isUnverified
}

// Depart records that the node or its controller has left. The input must be [RingLeft],
// [ControllerUnreachable], [ControllerDied] or [ControllerExited]. Depart also confirms an
// unconfirmed fencing if the departure is consistent with the fence device's report.
func (r *Record) Depart(in Input, now time.Duration) {
	r.Apply(in, now)
	switch {
	case !r.Is(Unconfirmed):
	case in == ControllerDied && r.report.CutsOff:
		r.confirmReport(cutOffConfirmed, now)
	case in == ControllerExited && !r.report.CutsOff:
		r.report.exited = true
	case in != ControllerDied && (r.report.CutsOff || now < r.report.LeaveBy && !r.report.exited):
		r.confirmReport(fenceConfirmed, now)
	}
}

// confirmReport confirms an earlier fencing report. If the node's record is marked as unverified, the mark stays,
// because the report says nothing about later events. After the report, the node might have joined another partition
// and then been lost again. In that case the node needs a new fencing.
func (r *Record) confirmReport(in Input, now time.Duration) {
	unverified, outdated := r.isUnverified, r.isOutdated
	r.Apply(in, now)
	r.isUnverified, r.isOutdated = unverified, outdated
}

// AwaitsIdle reports whether the node's fencing will be confirmed as soon as the CIB shows
// that no resource is active on the node. See [Record.Idle].
func (r *Record) AwaitsIdle() bool { return r.Is(Unconfirmed) && r.report.exited && !r.hasController() }

// A Verdict is the outcome of checking whether a node is really down after a fence device has
// reported success. The DC announces the verdict to all controllers.
type Verdict int

// The verdicts.
const (
	// NoVerdict means that there is nothing to send.
	NoVerdict Verdict = iota
	// StillInRing means that the fencing failed because the node neither left nor stopped in time.
	StillInRing
	// LeftTooLate means that the fencing failed because the node left the ring too late.
	LeftTooLate
	// Rejoined means that the fencing failed because the node has a new controller and is not known to have rebooted.
	Rejoined
	// Repeat means that the DC must announce the fencing again, because a node in the state [CutOff] has a new
	// controller.
	Repeat
)

// Review checks a fencing report against its deadlines. It returns the verdict that the DC
// has to announce, and the time at which Review must be called again. It keeps returning
// the verdict until [Record.SetAnnounced] is called.
func (r *Record) Review(now time.Duration) (v Verdict, next Mark) {
	replaced := r.hasLaterController()
	switch {
	case r.Is(CutOff) && replaced:
		v = Repeat
	case !r.Is(Unconfirmed):
	case now >= r.report.Deadline && r.report.CutsOff:
		r.Apply(cutOffAssumed, now)
		return r.Review(now)
	case !r.isPresent():
		v = LeftTooLate
	case r.returnConfirms(r.report):
		r.confirmReport(fenceConfirmed, now)
	case replaced && r.identity.voted:
		v = Rejoined
	case now >= r.report.Deadline:
		v, r.refutedDevice = StillInRing, r.report.Event.Device
	default:
		next = MarkAt(r.report.Deadline)
	}
	if r.report.announced {
		v = NoVerdict
	}
	return v, next
}

// RefutedDevice returns the ID of the last fence device that reported success although the
// node stayed in the ring. It returns "" if there is no such device, or if the node has since
// been fenced or has joined the cluster.
func (r *Record) RefutedDevice() string { return r.refutedDevice }

// SetAnnounced records whether this DC has announced the [Verdict] on the node's latest fencing.
func (r *Record) SetAnnounced(announced bool) { r.report.announced = announced }
