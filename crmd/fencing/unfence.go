// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"slices"
	"strings"
	"time"
)

// This file ensures that the actions "on" and "off" never overlap for the same target. If an "on" took effect
// after an "off", it would undo a fencing that the cluster relies on.
//
// An "on" therefore never begins while its target is being fenced. An "off" waits for any agent that might still
// be running an "on". Such an agent cannot be killed instead, because it usually runs on the node that was lost.
// Likewise, an unfencing waits for any agent that might still be running an "off". A late "off" would revoke the
// disk access of a node that is a cluster member again.

// recheckInterval is how often the coordinator checks whether a waiting operation can continue. It applies if the
// operation is waiting for another agent or for a quorum view.
const recheckInterval = time.Second

// An openRun describes a fence agent whose result has not arrived. The entry is kept even after the agent's operation
// has ended or the agent's node was lost, because the agent may still be running.
type openRun struct {
	id, device, target string
	on                 bool          // the action is "on"
	lasts              time.Duration // the agent's time limit, which starts when its node reads the command
	overdue            time.Duration // the time by which the agent is certain to have been killed
}

// noteOpenRun records that an agent may be running.
func (l *Log) noteOpenRun(now time.Duration, s openRun) {
	l.openRuns = slices.DeleteFunc(l.openRuns, func(o openRun) bool { return o.id == s.id || o.overdue <= now })
	l.openRuns = append(l.openRuns, s)
}

// OpenRuns lists the fence agents on any node that may still be running. Each controller passes this list on in its
// election votes, because a controller that has just started or was in another partition has not seen the orders. A
// report's action is "on" for an agent that switches on, and "off" for any other agent.
func (l *Log) OpenRuns(now time.Duration) (list []RunReport) {
	for _, s := range l.openRuns {
		r := RunReport{ID: s.id, Device: s.device, Target: s.target, Action: "off", Left: s.overdue - now}
		if s.on {
			r.Action = "on"
		}
		if r.Left > 0 {
			list = append(list, r)
		}
	}
	return list
}

// LearnOpenRun records an entry of another controller's [Log.OpenRuns], unless this log already knows of that run.
func (l *Log) LearnOpenRun(now time.Duration, r RunReport) {
	if slices.Contains(l.endedRuns, r.ID) || slices.ContainsFunc(l.openRuns, func(s openRun) bool { return s.id == r.ID }) {
		return
	}
	l.noteOpenRun(now, openRun{r.ID, r.Device, r.Target, r.Action == "on", r.Left, now + r.Left})
	if r.Action == "on" {
		l.notePowerOn(Attempt{Device: r.Device, Target: r.Target})
	}
}

// Acknowledged restarts this log's timeout for an "on" action. It is called when a controller
// acknowledges the action.
//
// The log first starts the timeout when the local node reads the DC's command. That can be too
// early, because the node that runs the agent might read the command, and start the agent,
// much later. When that node reads the command, it asks all controllers to acknowledge the
// action. The time of an acknowledgment is therefore a better estimate of when the agent
// started.
func (l *Log) Acknowledged(now time.Duration, id string) {
	for i := range l.openRuns {
		if s := &l.openRuns[i]; s.id == id {
			s.overdue = now + s.lasts
		}
	}
}

// endOpenRun records that the agent of a run has ended.
func (l *Log) endOpenRun(id string) {
	l.openRuns = slices.DeleteFunc(l.openRuns, func(s openRun) bool { return s.id == id })
	l.endedRuns = append(l.endedRuns[max(0, len(l.endedRuns)-maxAttempts+1):], id)
}

// mayBeUndone reports whether an agent that is still running could undo the step st. Which
// agents count depends on the step:
//   - A power fencing can be undone by an "on" action of the same device.
//   - A storage or network fencing can be undone by an "on" action of any device, because
//     several devices might control the same disk.
//   - An unfencing can be undone by a fencing with the same device.
func (l *Log) mayBeUndone(now time.Duration, st *step, target string) bool {
	return slices.ContainsFunc(l.openRuns, func(s openRun) bool {
		switch {
		case now >= s.overdue, !strings.EqualFold(s.target, target):
			return false
		case st.action == "on":
			return !s.on && st.device.Unfences && s.device == st.device.ID
		}
		return s.on && (st.device.Unfences || s.device == st.device.ID)
	})
}

// awaitsMigration reports whether a step must wait because it would cut a node off from
// storage while a resource is migrating away from that node. The fenced node would keep
// running and could still complete the migration. If the cluster had recovered the resource
// elsewhere by then, the resource would run twice.
func (c *Coordinator) awaitsMigration(o *op, st *step) bool {
	return st.device.Unfences && st.action != "on" && c.IsMigrating != nil && c.IsMigrating(o.req.Target)
}

// MayStillCutOff reports whether the agent of the given device might still be in the middle of fencing the target.
func (l *Log) MayStillCutOff(now time.Duration, device, target string) bool {
	return l.mayBeUndone(now, &step{device: Device{ID: device, Unfences: true}, action: "on"}, target)
}

// IsPending reports whether the log has a pending operation of any kind against the target.
func (l *Log) IsPending(target string) bool {
	return slices.ContainsFunc(l.pendingOps(), func(e Event) bool { return strings.EqualFold(e.Target, target) })
}

// TakesDown reports whether the log has a pending operation to switch off or reboot the target.
func (l *Log) TakesDown(target string) bool {
	return slices.ContainsFunc(l.pendingOps(), func(e Event) bool { return e.Action != "on" && strings.EqualFold(e.Target, target) })
}

// TakesDown reports whether a target is being switched off or rebooted. That includes an operation whose result
// the group has not delivered yet.
func (c *Coordinator) TakesDown(target string) bool {
	return c.log.TakesDown(target) || slices.ContainsFunc(c.sortedOps(), func(o *op) bool {
		return o.req.Action != "on" && strings.EqualFold(o.req.Target, target)
	})
}

// supersedeUnfencings marks the target's unfencing operations as superseded, so that they cannot undo its fencing.
func (c *Coordinator) supersedeUnfencings(target string) {
	for _, o := range c.ops {
		if o.req.Action == "on" && strings.EqualFold(o.req.Target, target) {
			o.superseded = true
		}
	}
}

// keepOff prevents a target's pending operations from switching the target on again.
func (c *Coordinator) keepOff(target string) {
	for _, o := range c.ops {
		o.keepsOff = o.keepsOff || strings.EqualFold(o.req.Target, target)
	}
}

// followsReboot reports whether o is a client's power-off request that has to wait for an earlier reboot of the same
// target. If the power-off ran first, the reboot or a retry of it would switch the machine on again.
func (c *Coordinator) followsReboot(o *op) bool {
	return o.req.isClientPowerOff() && slices.ContainsFunc(c.sortedOps(), func(other *op) bool {
		return other.number < o.number && other.req.Action == "reboot" && strings.EqualFold(other.req.Target, o.req.Target)
	})
}

// awaitsRestoredPower reports whether a fencing has to wait because a reboot is switching the outlets of the same target
// on again. If the two overlapped, the target could join between the "off" actions. Its loss would then cause another
// overlapping fencing, and so on.
func (c *Coordinator) awaitsRestoredPower(o *op) bool {
	restoresPower := func(x *op) bool {
		return strings.EqualFold(x.req.Target, o.req.Target) && len(x.levels) > 0 && x.levels[0].isPastPowerOff()
	}
	return o.req.Action != "on" && o.levels[0].at == 0 && !restoresPower(o) && slices.ContainsFunc(c.sortedOps(), restoresPower)
}

// PartlyCutOff returns the nodes that are partly fenced. The fencing of such a node is still pending, but one device
// has already revoked the node's storage or network access. The names are in lower case.
func (l *Log) PartlyCutOff() []string {
	var names []string
	for _, e := range l.pendingOps() {
		hasCutOff := slices.ContainsFunc(l.attemptsOf(e.ID), func(a attempt) bool { return a.answer != nil && a.answer.CutOff != "" })
		if name := strings.ToLower(e.Target); hasCutOff && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// Postpone fails a request as withdrawn, without starting an operation. Unlike [Refuse], it causes no backoff, so the
// request can be repeated at once.
func Postpone(req Request, why string, wall time.Time) Output {
	e := failure(req, why, wall)
	e.Cause = string(Withdrawn)
	return Output{Events: []Event{e}}
}

// IsReboot reports whether an operation is a pending reboot. In a reboot, the "on" actions only restore the power
// and are not an unfencing.
func (l *Log) IsReboot(op string) bool {
	return slices.ContainsFunc(l.pendingOps(), func(e Event) bool { return e.ID == op && e.Action == "reboot" })
}

// NeedsQuorum reports whether quorum is required to run the action "on" of a device for the given operation.
// Quorum is required if the operation is an unfencing that the cluster itself requested.
//
// If this node has not seen the operation announced, the requester is unknown. In that case, quorum is required if
// the device is an unfencing device.
func (l *Log) NeedsQuorum(op string, device Device) bool {
	for _, e := range l.pendingOps() {
		if e.ID == op {
			return e.Action == "on" && Request{Client: e.Client}.isFromCluster()
		}
	}
	return device.Unfences
}

// Reconnects reports whether running the device for the given operation would restore a node's access to storage
// or the network. That is the case if the operation is a pending "on" request and the device is an unfencing
// device.
func (l *Log) Reconnects(op string, device Device) bool {
	return device.Unfences && l.IsPowerOn(op)
}

// IsPowerOn reports whether an operation is a pending "on" request.
func (l *Log) IsPowerOn(op string) bool {
	return slices.ContainsFunc(l.pendingOps(), func(e Event) bool { return e.ID == op && e.Action == "on" })
}
