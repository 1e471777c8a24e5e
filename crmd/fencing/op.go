// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// A step is one action of one device.
type step struct {
	device   Device
	action   string
	lenient  bool // a failure does not matter: the "on" after an "off"
	onTarget bool // only the target itself can do it
}

// A level is a list of steps that all have to succeed.
type level struct {
	steps  []step
	at     int             // the present step
	tried  map[string]bool // nodes that have tried it
	worked bool            // a step has succeeded
	// partial is set if the steps may be only a part of a level, so that their success does not end the operation.
	partial bool
}

func newLevel(steps []step) *level { return &level{steps: steps, tried: map[string]bool{}} }

// An op is one fencing operation: a queue of levels, of which one has to be done
// whole.
type op struct {
	number  int // in the order of their beginning
	began   time.Duration
	aimedAt time.Duration // when req.BootID was last set
	// runCondition is the condition that the current run was ordered with.
	runCondition condition
	// abandoned is set if the operation only waits for the run under way, and starts no other.
	abandoned bool
	req       Request
	joined    []Request // which share its outcome
	levels    []*level  // the first is the present one
	runID     string    // of the run under way
	device    string    // that is run
	node      string    // that runs it, or ran the last one
	waits     bool      // for the device, which has enough to do
	deadline  time.Duration
	lastWhy   string
	cause     Cause // of that failure
}

func newOp(number int, req Request, levels [][]Device, runners []Runner) *op {
	o := &op{number: number, req: req, cause: NoDevice}
	// The cluster asks only for nodes that are up, remote ones among them.
	up := req.own() || slices.ContainsFunc(runners, func(r Runner) bool { return strings.EqualFold(r.Name, req.Target) })
	if req.Action == "on" && up {
		levels = unfencing(levels)
	}
	for _, devices := range levels {
		o.levels = append(o.levels, newLevel(plan(devices, req.Action)))
	}
	return o
}

// unfencing puts the devices that have to let a node in on one level: a node that
// is up needs all of them. Without such devices the levels stay as they are.
func unfencing(levels [][]Device) [][]Device {
	var all []Device
	for _, d := range slices.Concat(levels...) {
		if d.Unfences && !slices.ContainsFunc(all, func(o Device) bool { return o.ID == d.ID }) {
			all = append(all, d)
		}
	}
	if len(all) == 0 {
		return levels
	}
	return [][]Device{all}
}

// plan returns the steps of a level. Where several devices must cut a node off
// together, a reboot is off on all of them and then on, but for those that are
// configured to leave it off. A device that cuts it off from its disks stays off as well:
// the machine may still run, and is let in when it has joined again.
func plan(devices []Device, action string) []step {
	var steps []step
	first := action
	if action == "reboot" && len(devices) > 1 {
		first = "off"
	}
	for _, d := range devices {
		steps = append(steps, step{device: d, action: first, onTarget: first == "on" && d.OnTarget})
	}
	if first != action {
		for _, d := range devices {
			if d.Options.Verb("reboot") != "off" && !d.Unfences && !d.OnTarget && !d.OffOnly {
				steps = append(steps, step{device: d, action: "on", lenient: true})
			}
		}
	}
	return steps
}

// present returns the step to be done, none where the level is at its end.
func (l *level) present() *step {
	if l.at < len(l.steps) {
		return &l.steps[l.at]
	}
	return nil
}

func (l *level) advance() {
	l.at++
	l.tried = map[string]bool{}
}

// pick chooses the node to run a step against target: one where the device is
// active, then the order of the runners. The target itself only acts where nobody
// else could try, or to let itself in, but never to undo its own fencing.
func (l *level) pick(st *step, target string, runners []Runner) (string, bool) {
	const self = 2
	rank := func(r Runner) int {
		switch {
		case strings.EqualFold(r.Name, target):
			return self
		case st.device.Active[r.Name]:
			return 0
		}
		return 1
	}
	order := slices.Clone(runners)
	slices.SortStableFunc(order, func(a, b Runner) int { return cmp.Compare(rank(a), rank(b)) })
	for _, r := range order {
		isTarget := rank(r) == self
		switch {
		case l.tried[r.Name], st.device.Banned[r.Name], st.onTarget && !isTarget:
		case isTarget && (st.lenient || st.action != "on" && len(l.tried) > 0):
		default:
			return r.Name, true
		}
	}
	return "", false
}

// try notes that a node runs the present step.
func (o *op) try(node, runID string, deadline time.Duration) {
	l := o.levels[0]
	l.tried[node] = true
	o.node, o.runID, o.device, o.deadline = node, runID, l.present().device.ID, deadline
}

// take notes the answer of the run under way.
func (o *op) take(a Answer) {
	o.runID = ""
	l := o.levels[0]
	if a.OK {
		l.worked = true
		l.advance()
		return
	}
	st := l.present()
	switch a.Cause {
	case TimedOut:
		o.postpone()
	case NotItsTarget:
		// One of several that let nodes in has nothing to do with this one.
		if st.device.Unfences && st.action == "on" {
			l.advance()
		} else {
			o.skip()
		}
	case OnTargetOnly:
		st.onTarget = true
	case Withdrawn:
		if o.condition() < o.runCondition {
			delete(l.tried, o.node) // A request with a more lasting reason has joined since the run was ordered.
		}
	}
	o.blame(a)
}

// blame keeps the reason of a failure. That of a device that tried says more than that of
// one that could not.
func (o *op) blame(a Answer) {
	switch {
	case a.Cause != NotItsTarget && a.Cause != OnTargetOnly && a.Cause != NoDevice && a.Cause != Withdrawn:
		o.lastWhy, o.cause = a.Why, a.Cause
	case o.cause == NoDevice:
		o.lastWhy = a.Why
	}
}

// postpone leaves a device that does not answer in time for later: another node
// that tried it now might hang as long, while the next level may work at once.
func (o *op) postpone() {
	l := o.levels[0]
	if l.present().lenient {
		l.advance()
		return
	}
	o.levels = append(o.levels[1:], l)
}

// skip leaves a step that no node is left to try.
func (o *op) skip() {
	if l := o.levels[0]; l.present().lenient {
		l.advance()
		return
	}
	o.levels = o.levels[1:]
}

// seek moves to a step that a former DC is known to have tried. It never skips a step that has to succeed,
// because levels can share devices and the earlier steps may belong to a level that failed.
func (o *op) seek(device, action string) {
	// The "on" steps of a reboot begin only after all devices of a level have switched the target off.
	restores := action == "on" && o.req.Action != "on"
	for i, l := range o.levels {
		for at := l.at; at < len(l.steps) && (at == l.at || restores); at++ {
			if l.steps[at].device.ID != device || l.steps[at].action != action {
				continue
			}
			if at != l.at {
				l.at, l.tried, l.worked = at, map[string]bool{}, true
			}
			o.levels = o.levels[i:]
			return
		}
	}
	// The configuration has changed, or earlier runs were missed. Only a "reboot" is certainly a whole level.
	l := newLevel([]step{{device: Device{ID: device}, action: action}})
	l.partial = action != "reboot" && !restores
	o.levels = slices.Insert(o.levels, 0, l)
}
