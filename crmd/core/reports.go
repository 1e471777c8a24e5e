// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/local"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
)

// deviceTimes says when the devices of a fencing operation ran.
type deviceTimes struct {
	ordered    nodes.Mark    // when the first device was told to act
	actedAfter time.Duration // the earliest time at which the last device can have switched the target off
	answered   time.Duration // when the last device reported that the target was off
}

// deviceTimesOf must be called before the operation's result is recorded, because the log then forgets the device runs.
func (c *Core) deviceTimesOf(op string) deviceTimes {
	v := c.view
	at, known := v.Fences.OrderedAt(op)
	return deviceTimes{
		ordered:    nodes.Mark{At: at, Set: known},
		actedAfter: v.Fences.ActedAfter(op),
		answered:   v.Fences.SwitchedOffAt(v.Now.Mono, op),
	}
}

// applyFencing applies a fencing result to the target's lifecycle record, and returns a copy
// of the result. In the copy, the field Back is true if the target has rebooted after the
// fencing, so that the result does not prove that the target is down now.
func (c *Core) applyFencing(e fencing.Event, times deviceTimes) fencing.Event {
	v, ordered := c.view, times.ordered
	n, succeeded := v.Peers.ByName(e.Target), e.State == fencing.StateSuccess
	if n == nil {
		if name := v.Remote(e.Target); name != "" && succeeded && !e.Back && e.Action != "on" {
			v.Nodes.Get(name).Fence(nodes.Report{Event: e}, v.Now.Mono)
		}
		return e
	}
	r := v.Record(n)
	switch {
	case e.Action == "on":
		if v.EndsCutOff(e) {
			r.NoteUnfencing()
		}
	case !succeeded:
		// A failed fencing normally does not cancel an earlier success against the same node. The exception is the
		// failure that the DC announces when it rejects a device's report of success (see announceVerdict). That kind
		// of failure can be recognized by its event: the event contains a device name, and is neither a manual
		// confirmation nor a withdrawn request.
		if e.Device != "" && !e.Manual() && !e.Withdrawn() {
			r.Apply(nodes.FenceFailed, v.Now.Mono)
		}
	case e.Back || r.Outlived(e.BootID) || c.hasBootedSinceOrder(n, e, ordered):
		if ordered.Set {
			r.FenceLate(c.newFencingReport(e), ordered.At, times.answered)
		}
		e.Back = !c.confirmLateFencing(n)
	default:
		report := c.newFencingReport(e)
		report.ProvesIdle = v.IsWatchdog(e.Device) && !r.JoinedAfter(ordered.At)
		report.CoversReturn = v.SendsPills(e.Device) && ordered.Set && r.OnlyReenteredAfter(ordered.At)
		// A request that shares an operation has no device runs, and the operation's own result has preceded this one.
		if e.Action == "reboot" && !e.Joined && !report.CutsOff && n.Ring && !v.MayGetMigrationAfter(n, times.actedAfter) {
			report.ReturnCountsFrom = nodes.MarkAt(times.actedAfter)
		}
		if c.isDatedByOrder(n, e) {
			report.Ordered = ordered
		}
		r.Fence(report, v.Now.Mono)
		c.reviewReports()
	}
	return e
}

// hasBootedSinceOrder reports whether the target of a successful fencing has booted after the
// fencing was ordered. If so, the result does not apply to the target's current controller.
//
// The method is needed for results that have no boot ID, such as the result of a startup
// fencing. A DC that was paused can announce such a result before it learns that the target
// has returned.
//
// If this controller did not see the command to run the fence device, the time of that command is unknown. The method
// then returns true. That is the safe answer, because the target is then not considered down.
func (c *Core) hasBootedSinceOrder(n *peer.Node, e fencing.Event, ordered nodes.Mark) bool {
	return c.isDatedByOrder(n, e) && (!ordered.Set || c.view.Record(n).BootedAt() > ordered.At)
}

// isDatedByOrder reports whether only the time of its order shows which boot of an online node a fencing result is about.
func (c *Core) isDatedByOrder(n *peer.Node, e fencing.Event) bool {
	return e.BootID == "" && n.Online() && !e.Manual() && !e.IsClientPowerOff() && !c.view.HasCutOff(e)
}

// newFencingReport combines a successful fencing result with the deadlines by which the target
// must be confirmed to be down.
func (c *Core) newFencingReport(e fencing.Event) nodes.Report {
	v := c.view
	return nodes.Report{
		Event:          e,
		CutsOff:        v.CutsOff(e.Device),
		NeedsUnfencing: v.HasCutOff(e),
		LeaveBy:        v.Now.Mono + v.LossDetectionLimit(),
		Deadline:       v.Now.Mono + local.FencedLimit + v.LossDetectionLimit(),
	}
}

// confirmLateFencing handles a fencing result that arrived after the target had already rebooted. It reports
// whether the target now counts as fenced.
//
// If the cluster has lost the target again after the reboot, the fence device might have caused this second loss.
// [nodes.Record.ConfirmLate] decides whether the loss can safely be attributed to the fence device, and in that
// case marks the target as fenced.
func (c *Core) confirmLateFencing(n *peer.Node) bool {
	v := c.view
	r := v.Record(n)
	confirmed := r.HasLate() && r.ConfirmLate(c.showsProbedAndEmpty(n.UUID()), v.Now.Mono)
	if confirmed {
		v.Log(step.Warn, "treating a rebooted node as fenced, "+
			"because it was running no resources and left the cluster again just as the fence device reported success",
			"node", n.Name)
	}
	return confirmed
}

// notifyIfDown notifies the DC if the fencing of a node has been confirmed. Call it only if the fencing was still
// unconfirmed before the current event.
func (c *Core) notifyIfDown(n *peer.Node) {
	if r := c.view.Record(n); c.dc != nil && r.Is(nodes.Fenced, nodes.CutOff) {
		c.dc.Down(n, r.Report().Event)
	}
}

// confirmIdleTargets handles fencing targets that kept running after they were fenced. Once such a target has stopped
// its resources and its controller, the method confirms the fencing. The check has to be repeated after the
// controller's exit, because the result of the target's last stop operation can reach the CIB later.
func (c *Core) confirmIdleTargets() {
	v := c.view
	for _, n := range v.Peers.All() {
		if r := v.Record(n); r.AwaitsIdle() && c.showsIdle(n.UUID()) {
			r.Idle(v.Now.Mono)
			c.notifyIfDown(n)
		}
	}
}

// reviewReports checks whether the fence devices' reports of success were true. It examines each node that has
// been reported as fenced but is still present. If this node is the DC, it announces the outcome of each check to
// all controllers.
func (c *Core) reviewReports() {
	v := c.view
	c.confirmIdleTargets()
	var next nodes.Mark
	for _, n := range v.Peers.All() {
		r := v.Record(n)
		wasUnconfirmed := r.Is(nodes.Unconfirmed)
		verdict, due := r.Review(v.Now.Mono)
		if wasUnconfirmed {
			c.notifyIfDown(n)
		}
		if verdict != nodes.NoVerdict && c.dc != nil && n.ID != v.Cfg.Self {
			r.SetAnnounced(true)
			c.announceVerdict(r.Report().Event, verdict)
		}
		if due.Set && (!next.Set || due.At < next.At) {
			next = due
		}
	}
	if next.Set {
		v.Emit(step.SetTimer{Name: timerReports, At: next.At})
	}
}

// announceVerdict tells all controllers whether the DC accepts a fence device's report of success. The verdict is
// sent as a fencing result with a new ID.
func (c *Core) announceVerdict(report fencing.Event, verdict nodes.Verdict) {
	e := wire.FenceEvent(report)
	e.ID = c.view.Cfg.NewID()
	switch verdict {
	case nodes.LeftTooLate:
		e.Why = "the node kept running after device " + e.Device + " reported success, " +
			"and left the cluster too late to count as fenced"
	case nodes.Rejoined:
		e.Why = "the node is a member of the cluster again"
	case nodes.StillInRing:
		e.Why = "device " + e.Device + " reported success, but the node is still in the ring"
	}
	if verdict != nodes.Repeat {
		e.State, e.Joined, e.Completed = fencing.StateFailed, false, c.view.Now.Wall
	}
	c.view.Send(&wire.Message{FenceEvent: &e})
}

// noteCutOff notifies package crmd/local if a received fencing history shows that this node was fenced from its
// storage or network and has not been unfenced yet.
func (c *Core) noteCutOff(h *wire.FenceHistory) {
	c.view.InheritCutOffs()
	if slices.ContainsFunc(h.CutOff, func(name string) bool { return strings.EqualFold(name, c.view.Cfg.Name) }) {
		c.node.OnListedAsCutOff()
	}
}

// showsProbedAndEmpty reports whether the CIB shows that a node has been fully probed and runs no resources. The
// node counts as fully probed if its history has an operation result for every known resource. A resource is known
// if it appears in the history of any member.
func (c *Core) showsProbedAndEmpty(uuid string) bool {
	v := c.view
	compared := false
	for _, n := range v.Peers.All() {
		if !n.Online() {
			continue
		}
		for r := range document.All(v.NodeState(n.UUID()), "lrm_resource") {
			last := history.Last(v.HistoryOf(uuid, document.ID(r)))
			if last == nil || history.IsPending(last) {
				return false
			}
			compared = true
		}
	}
	return compared && !v.Runs(uuid)
}
