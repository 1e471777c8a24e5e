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
	lenient  bool // a failure is ignored, as for the "on" that follows an "off"
	onTarget bool // only the target can run the step
	// The field "node" is the name of the node that last ran the step. The field "digest" is the [Device.Digest] that
	// was used on that node. The digest depends on the node, because rules can give each node its own device
	// parameters.
	node, digest string
	// delayStart is when the device's delay begins. It is 0 until this DC has ordered a run of the step.
	delayStart time.Duration
}

// needsEvidence reports whether the step relies on the target to reset itself.
func (s *step) needsEvidence() bool {
	return s.device.Agent == WatchdogAgent || SendsPills(s.device.Agent)
}

// A level is a list of steps that all have to succeed.
type level struct {
	steps  []step
	at     int             // the index of the current step
	tried  map[string]bool // the nodes that have tried the current step
	worked bool            // a step has succeeded
	// The flag incomplete is set if the success of the listed steps is not enough to fence the target. The
	// configured level might have additional steps or have been replaced, or another partition might have restored an
	// outlet. If the flag is set, the operation continues even after all of the listed steps have succeeded.
	incomplete bool
	// undone is set if an outlet that this level has switched off might have been switched on again. The level
	// must then restart from its first step.
	undone bool
	// hasStartedOver is set if a missed quorum has restarted the level.
	hasStartedOver bool
	// isPostponed is set if the level would probably fail on every node; see [op.postponeLevel].
	isPostponed bool
}

func newLevel(steps []step) *level { return &level{steps: steps, tried: map[string]bool{}} }

// An op is one fencing operation. It has a queue of levels, and succeeds when all steps of one level have
// succeeded.
type op struct {
	number      int // orders the operations by age
	began       time.Duration
	bootIDSetAt time.Duration // when req.BootID was last set
	// runCondition says how long the DC's command for the current device run stays valid. For example, the command
	// might be valid only while the target is absent.
	runCondition condition
	// runIfNoQuorum is set if the command for the current device run is withdrawn when quorum returns.
	runIfNoQuorum bool
	// runRecalled is set if the current device run has been recalled.
	runRecalled bool
	// wasRefused is set if the DC's last command to run a device had become obsolete, and the node therefore refused
	// it.
	wasRefused bool
	// gapEpoch identifies the latest missed quorum that the operation has taken into account.
	gapEpoch int
	// delayEnd is the time at which the delay in [Request.Delay] ends. The field is set when the first device run
	// is ordered.
	delayEnd time.Duration
	// The superseded flag is set if this is an unfencing operation that overlaps with a fencing of the same target. Its
	// remaining steps must not run, because they would undo the fencing.
	superseded bool
	// keepsOff is set if a client has asked for the target to be switched off. A reboot must then leave the power off.
	keepsOff  bool
	req       Request
	joined    []Request // later requests that share the result
	levels    []*level  // the remaining levels, starting with the current one
	runID     string    // the ID of the current run, or ""
	device    string    // the device of the current run
	node      string    // the node of the current or the last run
	waits     bool      // the operation is waiting for a busy device, or for another action on its target
	deadline  time.Duration
	recheckAt time.Duration // when to resume the operation if it is waiting for an "on" action, or 0
	// heldUntil is the time at which the operation fails if it is still waiting for an up-to-date configuration.
	// It is 0 if the operation is not waiting for the configuration.
	heldUntil time.Duration
	lastWhy   string
	cause     Cause // the cause of the failure that lastWhy describes
}

func newOp(number int, req Request, levels [][]Device, runners []Runner) *op {
	o := &op{number: number, req: req, cause: NoDevice}
	// If the target is already running, "on" means unfencing instead of switching on the power. Assume that the target
	// is running if it is one of the runners, or if the cluster itself made the request. The second condition covers
	// remote nodes, which are never runners.
	up := req.isFromCluster() || slices.ContainsFunc(runners, func(r Runner) bool { return strings.EqualFold(r.Name, req.Target) })
	if req.Action == "on" && up {
		levels = unfencingLevel(levels)
	}
	for _, devices := range levels {
		o.levels = append(o.levels, newLevel(planSteps(devices, req.Action)))
	}
	return o
}

// requests returns the operation's requests. It omits each request whose requester has stopped waiting for the
// result.
func (o *op) requests() []Request {
	return slices.DeleteFunc(append([]Request{o.req}, o.joined...), func(r Request) bool { return r.dropped != "" })
}

// allRequests returns pointers to all of the operation's requests.
func (o *op) allRequests() []*Request {
	list := []*Request{&o.req}
	for i := range o.joined {
		list = append(list, &o.joined[i])
	}
	return list
}

// unfencingLevel combines all unfencing devices into a single level, because a running node has to be unfenced by every
// one of them. If there are no such devices, it returns the levels unchanged.
func unfencingLevel(levels [][]Device) [][]Device {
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

// planSteps returns the steps of a level. If a level has several devices, a reboot is split into an "off" step for
// each device, followed by an "on" step for each device. A device gets no "on" step if it is configured to leave
// the node off. A device that only revokes storage access gets no "on" step either, because the machine might
// still be running. Such a node is unfenced later, after it has rejoined the cluster.
func planSteps(devices []Device, action string) []step {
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

// currentStep returns the current step, or nil if the level has no more steps.
func (l *level) currentStep() *step {
	if l.at < len(l.steps) {
		return &l.steps[l.at]
	}
	return nil
}

// isPastPowerOff reports whether the level has reached or finished the steps that switch the target on again.
func (l *level) isPastPowerOff() bool {
	st := l.currentStep()
	return st != nil && st.lenient || l.at > 0 && l.steps[l.at-1].lenient
}

// hasActed reports whether the level has finished a step of a device that is not a heuristic.
// Heuristics are ignored, because they only check a condition and switch nothing. Once a
// device has acted, the coordinator normally runs the level to its end; see
// [Coordinator.whyObsolete] for the exceptions.
func (l *level) hasActed() bool {
	return slices.ContainsFunc(l.steps[:l.at], func(st step) bool { return !st.device.IsHeuristic() })
}

func (l *level) advance() {
	l.at++
	l.tried = map[string]bool{}
}

// A devicePath is the way from one node to one fence device.
type devicePath struct{ node, device string }

// pickRunner chooses the node that runs a step. It prefers nodes on which the device is started, avoids those on which
// its latest run has timed out, and otherwise follows the order of runners. There are two special cases.
//
// For a step that restores the power, the first choice is the node that switched the power
// off. That node is known to reach the device, which matters because an "on" step that times
// out is not repeated.
//
// The target itself is chosen only for an unfencing, or if no other runner is eligible for the
// step. The target never runs the "on" step that would undo its own fencing.
func (l *level) pickRunner(st *step, target string, runners []Runner, timedOut map[devicePath]bool) (string, bool) {
	const self = 3
	rank := func(r Runner) int {
		switch {
		case strings.EqualFold(r.Name, target):
			return self
		case st.lenient && l.hasRun(st.device, r.Name):
			return -1
		case timedOut[devicePath{r.Name, st.device.ID}]:
			return 2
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

// hasRun reports whether a node has completed an earlier step of the level with the given device.
func (l *level) hasRun(d Device, node string) bool {
	return slices.ContainsFunc(l.steps[:l.at], func(st step) bool { return st.device.ID == d.ID && st.node == node })
}

// delayOf returns the minimum and the maximum delay before a device runs. The delay is the sum of two parts.
//
// The first part is the delay that the request specifies. This part applies once per operation. If a device turns
// out to be unusable during this part, the next device waits only for the remaining time. The second part is the
// delay that is configured for the device. This part applies once per step, even if several nodes try the step.
//
// There is no delay at all if the device is not configured for the target.
func (o *op) delayOf(now time.Duration, d Device, st *step) (base, limit time.Duration) {
	o.delayEnd, o.req.Delay = max(o.delayEnd, now+o.req.Delay), 0
	if st.delayStart == 0 || len(o.levels[0].tried) == 0 {
		st.delayStart = o.delayEnd
	}
	if can, _ := d.Targets(o.req.Target); !can {
		return 0, 0
	}
	base, limit = d.Options.Delay(st.action, o.req.Target)
	return max(st.delayStart+base, o.delayEnd) - now, max(st.delayStart+limit, o.delayEnd) - now
}

// recordRun records that a node is running the current step.
func (o *op) recordRun(node, runID string, deadline time.Duration) {
	l := o.levels[0]
	l.tried[node], l.currentStep().node = true, node
	o.node, o.runID, o.device, o.deadline = node, runID, l.currentStep().device.ID, deadline
}

// recordAnswer records the result of the device that was running.
func (o *op) recordAnswer(a Answer) {
	o.runID, o.wasRefused = "", a.Cause == Withdrawn
	l := o.levels[0]
	if a.OK {
		l.worked, o.delayEnd = true, 0
		l.advance()
		return
	}
	st := l.currentStep()
	switch a.Cause {
	case "":
		if !a.isLost { // An interrupted "off" may have acted, so its level has to be completed.
			o.yieldToNextLevel()
		}
	case TimedOut:
		o.postponeLevel()
	case NotItsTarget:
		switch {
		case st.device.Unfences && st.action == "on":
			l.advance() // Skip an unfencing device that does not control this target.
		case st.needsEvidence():
			o.skipStep() // Do not try another node, which might not check that the target can reset itself.
		default:
			o.postponeLevel()
		}
	case OnTargetOnly:
		st.onTarget = true
	case Withdrawn:
		if o.runRecalled || o.longestCondition() < o.runCondition || o.runIfNoQuorum && !o.endsWithQuorum() {
			// The node has not run the device because the command was withdrawn. A later request or plan may still need
			// the fencing, so allow this node to try again.
			delete(l.tried, o.node)
		}
	}
	o.recordFailure(a)
}

// recordFailure records the reason for a failure. An error from a device that ran takes precedence
// over an error from an unusable device.
func (o *op) recordFailure(a Answer) {
	switch {
	case a.Cause != NotItsTarget && a.Cause != OnTargetOnly && a.Cause != NoDevice && a.Cause != Withdrawn:
		o.lastWhy, o.cause = a.Why, a.Cause
	case o.cause == NoDevice:
		o.lastWhy = a.Why
	}
}

// postponeLevel moves the current level to the end of the queue. It is called after the current device has timed
// out or has not recognized the target. The device would probably fail in the same way on another node, whereas
// the next level might succeed at once.
func (o *op) postponeLevel() {
	l := o.levels[0]
	if l.currentStep().lenient {
		l.advance()
		return
	}
	l.isPostponed = true
	o.levels = append(o.levels[1:], l)
}

// yieldToNextLevel lets the remaining levels run before another node repeats the step that has just failed. A device
// such as fence_kdump fails only after a long wait, which every node would otherwise repeat. A level that has already
// acted keeps its place, so that it leaves no outlet off. So does a level that restores the power, because the
// success of another level would not switch its outlets on.
func (o *op) yieldToNextLevel() {
	l, rest := o.levels[0], o.levels[1:]
	if l.hasActed() || o.req.Action == "on" {
		return
	}
	at := slices.IndexFunc(rest, (*level).isLastResort)
	if at < 0 {
		at = len(rest)
	}
	o.levels = slices.Concat(rest[:at], []*level{l}, rest[at:])
}

// isLastResort reports whether the level should wait until the other levels have failed on every node.
func (l *level) isLastResort() bool {
	return l.isPostponed || slices.ContainsFunc(l.steps, func(st step) bool { return st.device.Agent == WatchdogAgent })
}

// moveLastResortsToEnd restores the order of the levels after the current one; see [level.isLastResort].
func (o *op) moveLastResortsToEnd() {
	rest := o.levels[1:]
	first := slices.DeleteFunc(slices.Clone(rest), (*level).isLastResort)
	last := slices.DeleteFunc(slices.Clone(rest), func(l *level) bool { return !l.isLastResort() })
	o.levels = slices.Concat(o.levels[:1], first, last)
}

// beganWith reports whether the level has completed its first step, and that step switches the target off with the
// given device and action.
func (l *level) beganWith(device, action string) bool {
	return l.at > 0 && !l.incomplete && action != "on" && l.steps[0].device.ID == device && l.steps[0].action == action
}

// repeat makes a level run all of its steps again. It does nothing to a level that only switches the target on.
func (l *level) repeat(action string) {
	if devices := l.withParameters(nil); len(devices) > 0 {
		l.restartWith(planSteps(devices, action))
	}
}

// skipStep abandons the current step. It is called when there are no more nodes that could try the step. If the
// step is optional, the level continues with its next step. Otherwise the whole level fails.
func (o *op) skipStep() {
	if l := o.levels[0]; l.currentStep().lenient {
		l.advance()
		return
	}
	o.levels = o.levels[1:]
}

// seekStep advances the operation to a step that a former DC has tried. The device and the action identify the step. A
// step matches only if all required steps before it in the level are done. The fact that the former DC ran the device
// does not prove that the earlier steps are done. The former DC might have run the device as part of a different level.
func (o *op) seekStep(device, action string) {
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
			// Keep the skipped levels for later. This node cannot be sure that the former DC has tried them.
			o.levels = slices.Concat(o.levels[i:], o.levels[:i])
			o.moveLastResortsToEnd()
			return
		}
	}
	if len(o.levels) > 0 && o.levels[0].beganWith(device, action) {
		o.levels[0].repeat(o.req.Action) // The former DC has started the level over.
		return
	}
	// The step was not found in any level. Either the configuration has changed, or this node has missed earlier device
	// runs. Create a level that holds only this step. Mark the level as incomplete, because the real level might
	// require more steps. There are two exceptions. A "reboot" step is always alone in its level, and the final "on" of
	// a reboot comes after all required steps.
	l := newLevel([]step{{device: Device{ID: device}, action: action}})
	l.incomplete = action != "reboot" && !restores
	o.levels = slices.Insert(o.levels, 0, l)
}

// decisiveDevice returns the ID of the device that the level's result names. This is the
// level's first device that is not a heuristic (a device that only checks a condition). The
// choice matters because the controllers use the kind of that device, power or storage, to
// decide whether the target is expected to leave the ring.
func (l *level) decisiveDevice() string {
	at := slices.IndexFunc(l.steps, func(st step) bool { return !st.device.IsHeuristic() })
	return l.steps[max(at, 0)].device.ID
}
