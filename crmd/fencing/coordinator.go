// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
)

// The limits of the coordinator.
const (
	maxOps = 256
	// AnswerGrace is how long the coordinator keeps waiting for a device's answer after the
	// device's timeout.
	AnswerGrace = 5 * time.Second
)

// Controller is the prefix of the client name in requests that the cluster makes itself.
const Controller = "pacemaker-controld"

// A Request asks for a target to be fenced.
type Request struct {
	ID, Target, Action, Client, Origin string
	Timeout                            time.Duration
	Delay                              time.Duration // the delay before the first device runs
	NoDelay                            bool          // ignore the delays that are configured for the devices
	Hint                               string        // appended to the reason if the operation fails
	// BootID identifies the incarnation of the target that is to be fenced, if it is known.
	BootID string
	// IfAbsent is set if the only reason for the request is that the target or its controller is absent.
	IfAbsent bool
	// IfNoQuorum is set if a partition without quorum made the request. Such a request is
	// withdrawn when quorum returns.
	IfNoQuorum bool
	// Epoch is the value of [Log.Epoch] at the time when the caller checked that the request
	// was safe. If Epoch is zero, the value at the start of the operation is used.
	//
	// A later change of the log's epoch means that another partition might have fenced the target. To avoid undoing
	// such a fencing, an unfencing operation starts no more devices after the change. A client's "on" request may still
	// use power switches, but not unfencing devices.
	Epoch int

	// The field dropped is "" while the requester is waiting for the result. Otherwise it holds the reason why the
	// requester has stopped waiting. For a dropped request, the coordinator completes the current fencing level,
	// but tries no further level.
	dropped string
	// joinedAt is when the request began to share another request's operation, or 0.
	joinedAt time.Duration
	// planDeadline is set if the request comes from a transition that may be outdated. The request is withdrawn if this
	// DC has not computed a new transition by this deadline.
	planDeadline time.Duration
}

// isFromCluster reports whether the cluster made the request itself.
func (r Request) isFromCluster() bool { return strings.HasPrefix(r.Client, Controller) }

// isPlanned reports whether the request is for a fencing that the scheduler has planned.
func (r Request) isPlanned() bool { return r.isFromCluster() && !r.isForOutage() && r.Action != "on" }

// isClientPowerOff reports whether a client has asked for the machine to be switched off.
func (r Request) isClientPowerOff() bool { return r.Action == "off" && !r.isFromCluster() }

// isForOutage reports whether a controller has asked for its own node to be fenced. A controller does that only
// when a local daemon is unusable. The client name of such a request is exactly [Controller], whereas the client
// name of a DC's request is [Controller] followed by a node ID.
func (r Request) isForOutage() bool {
	return r.Client == Controller && strings.EqualFold(r.Origin, r.Target)
}

// A Runner is a node that may run fence devices. Lists of runners are in order of preference.
type Runner struct {
	Name string
	// Born is the time when the node's latest reboot was noticed, or 0. The field is used only if
	// [Coordinator.Observe] is nil.
	Born time.Duration
}

// A Run is a command that tells a node to run a fence device.
type Run struct {
	ID, Op                string
	Node                  string
	Device                Device
	Target, Action        string
	Timeout               time.Duration
	DelayBase, DelayLimit time.Duration
	// BootID and IfAbsent restrict when the device may act. If BootID is set, the device may act only while the
	// target has that boot ID. If IfAbsent is set, the device may act only while the target is absent. See
	// [Request].
	BootID   string
	IfAbsent bool
	// IfUnusable is set if the device must not act once the target has recovered from a daemon outage.
	IfUnusable bool
	// IfNoQuorum is set if the device must not act once the target's partition has quorum again.
	IfNoQuorum bool
	// Digest is the [Device.Digest] of the device as it is configured for Node.
	Digest string
}

// Output holds the messages that the caller has to send after a call of the coordinator.
type Output struct {
	Runs   []Run
	Events []Event
}

// A Coordinator executes fencing operations on the DC.
type Coordinator struct {
	// Observe, if set, returns what is currently known about a target.
	Observe func(target string) Target
	// The Standing function, if set, returns the current [Standing], which determines whether
	// this partition may act for the whole cluster.
	Standing func() Standing
	// DevicesOn, if set, returns the fence devices with their parameters evaluated for the given node. The
	// argument is the node that is about to run a device.
	DevicesOn func(node string) []Device
	// LevelsOf, if set, returns the levels that are now configured for a target, and whether the configuration is known.
	LevelsOf func(target string) (levels [][]Device, known bool)
	// IsOutdated is an optional function. It reports whether LevelsOf returns outdated data, because the
	// configuration of the devices or levels has changed.
	IsOutdated func() bool
	// IsMigrating, if set, reports whether a target may still be running a live migration to another node.
	IsMigrating func(target string) bool
	// LongestStall, if set, returns how long the ring can delay a message while it waits for a lost node.
	LongestStall func() time.Duration

	log      *Log
	ops      map[string]*op
	left     map[string]inheritedOp // the idle operations of a former DC, by ID
	begun    int
	timedOut map[devicePath]bool // the paths on which the latest run has timed out
	newID    func() string
	// planEpoch is the value of [Log.Epoch] at the latest call of [Coordinator.NotePlan].
	planEpoch int
}

// Coordinator returns a coordinator for a new DC. The coordinator reads the log, which the controller must keep
// updating. The function newID returns unique IDs for runs.
func (l *Log) Coordinator(newID func() string) *Coordinator {
	l.inTransit, l.announcing = nil, nil
	return &Coordinator{log: l, ops: map[string]*op{}, left: map[string]inheritedOp{}, timedOut: map[devicePath]bool{}, newID: newID}
}

// A callContext holds the arguments and the output of one call to a [Coordinator] method.
type callContext struct {
	now     time.Duration
	wall    time.Time
	runners []Runner
	out     *Output
}

// Start begins a fencing operation. The operation tries one level of devices after another (see [Levels]), and runs the
// devices on the nodes listed in runners. If an equivalent operation is already in progress, the request shares its
// result instead.
func (c *Coordinator) Start(now time.Duration, wall time.Time, req Request, levels [][]Device, runners []Runner) Output {
	var out Output
	m := callContext{now, wall, runners, &out}
	delete(c.left, req.ID)
	if e, ended := c.log.endOf(req.ID); ended {
		// The operation has already ended, but the requester has missed the result, so send the result again. The
		// target might have returned after the operation ended. Set the field Back, so that the nodes do not treat
		// the target as fenced.
		e.Back = e.State == StateSuccess
		m.event(e)
		return out
	}
	if r := c.findRequest(req.ID); r != nil {
		r.dropped = ""                                  // The requester is waiting again.
		r.Timeout, r.NoDelay = req.Timeout, req.NoDelay // A request from a former DC lacks these settings.
		return out
	}
	if c.log.isInTransit(req.ID) {
		return out
	}
	pending, shared := eventOf(req, StatePending), c.findEquivalent(m, req)
	// Record that the client's request shares an existing operation. Without this record, a later DC could not tell
	// whether the request arrived early enough to share the operation.
	pending.Joined = shared != nil && !req.isFromCluster()
	c.log.announcing = append(c.log.announcing, pending)
	m.event(pending)
	if shared != nil {
		shared.join(m, req)
		return out
	}
	if e, ok := c.recentSuccess(req); ok {
		m.event(e)
		return out
	}
	switch {
	case len(c.ops) >= maxOps:
		m.event(failure(req, "too many fencing operations at once", wall))
	case len(levels) == 0:
		e := failure(req, joinWhy("no fence device can fence "+req.Target, req.Hint), wall)
		e.Cause = string(NoDevice)
		m.event(e)
	default:
		c.advance(m, c.begin(m, req, levels))
	}
	return out
}

// Refuse fails a request without starting an operation.
func Refuse(req Request, why string, wall time.Time) Output {
	return Output{Events: []Event{failure(req, why, wall)}}
}

// unknownEpoch is a value that [Log.Epoch] never returns, so a request with this epoch runs no more unfencing devices.
// A new DC uses this epoch when it takes over a client's unfencing request that is already in progress. Continuing such
// an unfencing would be unsafe, because the target might have been fenced after the client made the request.
const unknownEpoch = -1

func (c *Coordinator) begin(m callContext, req Request, levels [][]Device) *op {
	c.begun++
	if req.Action == "on" && !req.isFromCluster() && len(c.log.attemptsOf(req.ID)) > 0 {
		req.Epoch = unknownEpoch
	}
	req.Epoch = cmp.Or(req.Epoch, c.log.epoch)
	o := newOp(c.begun, req, levels, m.runners)
	o.began, o.bootIDSetAt, o.gapEpoch = m.now, m.now, c.log.gapEpoch
	c.ops[req.ID] = o
	if c.TakesDown(req.Target) {
		c.supersedeUnfencings(req.Target)
	}
	if o.isClientPowerOff() {
		c.keepOff(req.Target)
	}
	return o
}

// findRequest returns a request of an operation in progress, or nil.
func (c *Coordinator) findRequest(id string) *Request {
	for _, o := range c.ops {
		for _, r := range o.allRequests() {
			if r.ID == id {
				return r
			}
		}
	}
	return nil
}

// recentSuccess returns a successful result for the request if this DC has just fenced the same target. This case
// arises because the cluster can request a fencing a second time before the process group has delivered the first
// result. Only the cluster's own requests reuse a result in this way; a client's request never does.
func (c *Coordinator) recentSuccess(req Request) (Event, bool) {
	if !req.isFromCluster() || req.Action == "on" {
		return Event{}, false
	}
	for _, e := range c.log.inTransit {
		sameBoot := e.BootID == "" || e.BootID == req.BootID
		if strings.EqualFold(e.Target, req.Target) && sameBoot && e.State == StateSuccess && e.Action != "on" && !e.Back {
			e.ID, e.Action, e.Client, e.Origin, e.Joined = req.ID, req.Action, req.Client, req.Origin, true
			return e, true
		}
	}
	return Event{}, false
}

// advance moves an operation forward. Normally it runs the current step on the most preferred node that has not
// tried the step yet. Depending on the operation's state, it can instead wait for another fence agent to finish,
// move to the next level, or finish the operation.
func (c *Coordinator) advance(m callContext, o *op) {
	o.waits, o.recheckAt = false, 0
	c.doubtAfterMissedQuorum(m, o)
	for len(o.levels) > 0 {
		if held := c.holdIfOutdated(m, o); held {
			return
		}
		if changed := c.updateLevel(o) || c.updateDevices(o); changed {
			continue
		}
		l := o.levels[0]
		st := l.currentStep()
		switch {
		case l.undone:
			l.at, l.tried, l.worked, l.undone = 0, map[string]bool{}, false, false
			continue
		case st == nil && o.superseded:
			// A fencing has superseded this unfencing. Do not report success, which would record the target as
			// unfenced.
			c.withdraw(m, o, supersededWhy(o.req.Target))
			return
		case st == nil && l.worked && !l.incomplete:
			c.finish(m, o, "")
			return
		case st == nil:
			o.levels = o.levels[1:]
			continue
		case st.lenient && o.keepsOff:
			l.advance()
			continue
		}
		if why := c.whyObsolete(m, o); why != "" {
			c.withdraw(m, o, why)
			return
		}
		node, ok := l.pickRunner(st, o.req.Target, m.runners, c.timedOut)
		switch {
		case !ok && st.onTarget && len(l.tried) == 0:
			o.recordFailure(Answer{
				Cause: OnTargetOnly,
				Why: "device " + st.device.ID + " has to run on " + o.req.Target +
					" itself, but that node is not a cluster member, or the device is banned from it",
			})
			o.skipStep()
		case !ok:
			o.skipStep()
		case c.log.mayBeUndone(m.now, st, o.req.Target), c.standingFor(m, o) == Undecided, c.awaitsPlan(m, o), c.awaitsMigration(o, st):
			o.waits, o.recheckAt = true, m.now+recheckInterval
			return
		case c.isDeviceBusy(st.device), c.followsReboot(o), c.awaitsRestoredPower(o):
			o.waits = true
			return
		default:
			c.run(m, o, st, node)
			return
		}
	}
	if o.cause == "" && m.now-o.began >= o.req.Timeout {
		o.cause = TimedOut // Together, the devices have used up the timeout.
	}
	c.finish(m, o, cmp.Or(o.lastWhy, "no node is allowed to run a device that can fence "+o.req.Target))
}

// isDeviceBusy reports whether a device has reached its limit of concurrent actions.
func (c *Coordinator) isDeviceBusy(d Device) bool {
	running := 0
	for _, o := range c.ops {
		if o.runID != "" && o.device == d.ID {
			running++
		}
	}
	return d.Options.ActionLimit >= 0 && running >= max(1, d.Options.ActionLimit)
}

// resumeWaiting tries to advance each operation that is waiting, for example for a busy fence device.
func (c *Coordinator) resumeWaiting(m callContext) {
	for _, o := range c.sortedOps() {
		if o.waits {
			c.advance(m, o)
		}
	}
}

func (c *Coordinator) run(m callContext, o *op, st *step, node string) {
	device := c.deviceOn(node, st.device)
	r := Run{
		ID: c.newID(), Op: o.req.ID,
		Node: node, Device: st.device, Target: o.req.Target, Action: st.action,
		Timeout: device.Options.Timeout(st.action, o.req.Timeout), Digest: device.Digest(),
	}
	st.digest = r.Digest
	c.setConditions(m, o, &r)
	if !o.req.NoDelay {
		r.DelayBase, r.DelayLimit = o.delayOf(m.now, device, st)
	}
	o.recordRun(node, r.ID, m.now+r.DelayLimit+r.Timeout+AnswerGrace)
	if r.Action == "on" {
		// Record the "on" action in the log now, instead of waiting for the process group to deliver the message
		// about this run. A fencing might be requested before that message arrives, and the fencing must wait for
		// the "on" action.
		c.log.noteOpenRun(m.now, openRun{r.ID, r.Device.ID, r.Target, true, o.deadline - m.now, o.deadline})
	}
	if r.Action != "off" {
		c.notePowerOn(r)
	}
	m.out.Runs = append(m.out.Runs, r)
}

// deviceOn returns a device as it is configured for a node. Rules can give each node its own delays and timeouts.
func (c *Coordinator) deviceOn(node string, d Device) Device {
	if c.DevicesOn == nil {
		return d
	}
	if found, ok := findDevices(c.DevicesOn(node), []string{d.ID}); ok {
		return found[0]
	}
	return d
}

// Answered handles the result of running a fence device.
func (c *Coordinator) Answered(now time.Duration, wall time.Time, a Answer, runners []Runner) Output {
	var out Output
	m := callContext{now, wall, runners, &out}
	c.log.endOpenRun(a.ID)
	for _, o := range c.sortedOps() {
		if o.runID != "" && o.runID == a.ID {
			c.answer(m, o, a)
		}
	}
	return out
}

func (c *Coordinator) answer(m callContext, o *op, a Answer) {
	c.timedOut[devicePath{o.node, o.device}] = a.Cause == TimedOut
	if a.Cause == TimedOut {
		for _, other := range c.sortedOps() {
			// Any other operation that is waiting for the same device would probably time out too, so make that
			// operation try its next level first. Leave an operation alone if it is waiting to restore the power,
			// because no other device can do that.
			if !other.waits {
				continue
			}
			if st := other.levels[0].currentStep(); st != nil && st.device.ID == o.device && !st.lenient {
				other.postponeLevel()
			}
		}
	}
	o.recordAnswer(a)
	c.advance(m, o)
	c.resumeWaiting(m)
}

// answerDeadline returns when the result of a run is overdue, given the time by which its node must have sent that result.
// Switching off a member stalls the ring, which delays the very message that reports the success.
func (c *Coordinator) answerDeadline(sentBy time.Duration) time.Duration {
	if c.LongestStall == nil {
		return sentBy
	}
	return sentBy + c.LongestStall()
}

// Tick marks a device run as failed if its result is overdue. Tick also closes the expired operations of a former DC.
func (c *Coordinator) Tick(now time.Duration, wall time.Time, runners []Runner) Output {
	var out Output
	m := callContext{now, wall, runners, &out}
	for _, o := range c.sortedOps() {
		switch run := c.currentRun(o); {
		case run.isInDoubt() && run.doubtUntil <= now:
			c.answer(m, o, Answer{ID: o.runID, Why: lostWhy(o.node), isLost: true})
		case o.runID != "" && c.answerDeadline(o.deadline) <= now:
			c.answer(m, o, Answer{ID: o.runID, Why: "no answer from " + o.node + " in time", Cause: TimedOut})
		}
	}
	c.resumeWaiting(m)
	c.expireInheritedOps(m)
	return out
}

// Lost handles the departure of a node. It drops the requests that came from clients on that node. If the node was
// running fence agents and has not sent their results, Lost marks those runs as failed, unless the node is expected to
// return; see [Log.Interrupted].
func (c *Coordinator) Lost(now time.Duration, wall time.Time, node string, runners []Runner) Output {
	var out Output
	m := callContext{now, wall, runners, &out}
	for _, o := range c.sortedOps() {
		o.dropClientsOf(node)
	}
	for _, o := range c.sortedOps() {
		if o.runID != "" && strings.EqualFold(o.node, node) && !c.currentRun(o).isInDoubt() {
			c.answer(m, o, Answer{ID: o.runID, Why: lostWhy(o.node), isLost: true})
		}
	}
	return out
}

// Deadline returns the time at which [Coordinator.Tick] has to be called next.
func (c *Coordinator) Deadline() (at time.Duration, ok bool) {
	due := func(t time.Duration) {
		if !ok || t < at {
			at, ok = t, true
		}
	}
	for _, o := range c.ops {
		if o.runID != "" {
			due(c.answerDeadline(o.deadline))
		}
		if run := c.currentRun(o); run.isInDoubt() {
			due(run.doubtUntil)
		}
		if o.recheckAt > 0 {
			due(o.recheckAt)
		}
	}
	for _, l := range c.left {
		due(l.until)
	}
	return at, ok
}

// finish ends a fencing operation. The why argument describes the failure, and is "" on success.
func (c *Coordinator) finish(m callContext, o *op, why string) {
	delete(c.ops, o.req.ID)
	if why != "" {
		why = joinWhy(why, o.req.Hint)
	}
	for i, req := range append([]Request{o.req}, o.joined...) {
		e := failure(req, why, m.wall)
		e.Delegate, e.Joined, e.BootID = o.node, i > 0, c.bootID(m, o)
		switch {
		case why != "":
			e.Cause = string(o.cause)
		case c.hasMissedItsBoot(m, o, req):
			e.Cause = string(Withdrawn)
			e.Why = "an earlier fencing operation restarted " + req.Target + " before this request, " +
				"but the node has not been fenced since; to fence it again, repeat the request"
		default:
			e.State, e.Device, e.Back = StateSuccess, o.levels[0].decisiveDevice(), c.hasEscaped(m, o)
		}
		c.log.inTransit = append(c.log.inTransit, e)
		m.event(e)
	}
}

// Busy reports whether a target is being fenced.
func (c *Coordinator) Busy(target string) bool {
	for _, o := range c.ops {
		if strings.EqualFold(o.req.Target, target) {
			return true
		}
	}
	return false
}

// Running reports whether any device is running.
func (c *Coordinator) Running() bool {
	return slices.ContainsFunc(c.sortedOps(), func(o *op) bool { return o.runID != "" })
}

// Endangers reports whether a fence device is still running although its target has rebooted since the request. Such a
// device could still shut down the newly booted node.
func (c *Coordinator) Endangers(target string) bool {
	for _, o := range c.ops {
		if o.runID != "" && strings.EqualFold(o.req.Target, target) && c.hasEscaped(callContext{}, o) {
			return true
		}
	}
	return false
}

func joinWhy(why, hint string) string {
	if hint == "" {
		return why
	}
	return why + "; " + hint
}

// hasRunner reports whether a node is one of the runners.
func (m callContext) hasRunner(name string) bool {
	return slices.ContainsFunc(m.runners, func(r Runner) bool { return strings.EqualFold(r.Name, name) })
}

func (m callContext) event(e Event) { m.out.Events = append(m.out.Events, e) }

func eventOf(req Request, state string) Event {
	return Event{
		ID: req.ID, Target: req.Target, Action: req.Action, Client: req.Client, Origin: req.Origin,
		State: state, BootID: req.BootID,
	}
}

func failure(req Request, why string, wall time.Time) Event {
	e := eventOf(req, StateFailed)
	e.Why, e.Completed = why, wall
	return e
}

// sortedOps returns the operations, oldest first.
func (c *Coordinator) sortedOps() []*op {
	return slices.SortedFunc(maps.Values(c.ops), func(a, b *op) int { return cmp.Compare(a.number, b.number) })
}

// IsClientPowerOff reports whether a client has asked for the machine to be switched off. Such a request stays
// valid even if the machine reboots.
func (e Event) IsClientPowerOff() bool { return requestOf(e, 0).isClientPowerOff() }

// Manual reports whether the event is an administrator's confirmation that a node is down.
// Such an event has the device name "manual_ack". A real fence device could have that name
// too, so the method also checks the field Delegate, which holds a node name if a real device
// has run.
func (e Event) Manual() bool {
	return e.Device == "manual_ack" && (e.Delegate == "" || e.Delegate == "a human")
}
