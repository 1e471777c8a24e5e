// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"slices"
	"strings"
	"time"
)

// An "on" action that takes effect after an "off" undoes a fencing that the cluster relies on. The two actions
// therefore never overlap. No "on" begins while its target is being fenced, and an "off" waits for the agents
// that may still be running an "on". Those agents cannot be killed, because they usually run on the lost node.

// recheckInterval is how often an operation that waits for an "on" action or for a quorum view is checked again.
const recheckInterval = time.Second

// A switchOn is a run of the action "on" whose agent has not answered. It is kept even after its operation has ended or
// its node was lost, because the agent may still be running.
type switchOn struct {
	id, device, target string
	lasts              time.Duration // the run's time limit, counted from when its node reads the command
	overdue            time.Duration // the agent has been killed by this time
}

// noteSwitchOn records that an agent may be running the action "on".
func (l *Log) noteSwitchOn(now time.Duration, s switchOn) {
	l.switchOns = slices.DeleteFunc(l.switchOns, func(o switchOn) bool { return o.id == s.id || o.overdue <= now })
	l.switchOns = append(l.switchOns, s)
}

// Acknowledged restarts the timeout of an "on" action when a controller acknowledges that action. The node that runs
// the agent may read the DC's command much later than this node did, and only then starts its own timeout. It asks for
// the acknowledgments at that moment, so they show when the timeout really began.
func (l *Log) Acknowledged(now time.Duration, id string) {
	for i := range l.switchOns {
		if s := &l.switchOns[i]; s.id == id {
			s.overdue = now + s.lasts
		}
	}
}

// endSwitchOn records that the agent of a run has ended.
func (l *Log) endSwitchOn(id string) {
	l.switchOns = slices.DeleteFunc(l.switchOns, func(s switchOn) bool { return s.id == id })
}

// mayBeUndone reports whether an "on" action that is still running could undo the fencing step st.
// Normally only an "on" of the same device counts. If st uses an unfencing device, an "on" of any
// device counts, because several devices may control the same disk.
func (l *Log) mayBeUndone(now time.Duration, st *step, target string) bool {
	return st.action != "on" && slices.ContainsFunc(l.switchOns, func(s switchOn) bool {
		return now < s.overdue && strings.EqualFold(s.target, target) && (st.device.Unfences || s.device == st.device.ID)
	})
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

// keepOff stops the operations in progress against a target from restoring its power.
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

// PartlyCutOff returns the nodes whose fencing is still pending, but which one of the devices has already cut off. The
// names are in lower case.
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

// NeedsQuorum reports whether a device's "on" action needs quorum. It does if the cluster
// itself requested the unfencing.
//
// A DC of an older release starts the device before announcing the operation, so the requester is
// unknown. In that case, "on" needs quorum if the device is an unfencing device.
func (l *Log) NeedsQuorum(op string, device Device) bool {
	for _, e := range l.pendingOps() {
		if e.ID == op {
			return e.Action == "on" && Request{Client: e.Client}.isFromCluster()
		}
	}
	return device.Unfences
}
