// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package devices

import (
	"cmp"
	"errors"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/guard"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

const (
	timerJobs = "fence jobs"
	// configWait is how long a job waits for this node's CIB to catch up with the DC's.
	configWait = 5 * time.Second
)

// A Runner executes the fencing jobs that the DC has given to this node.
type Runner struct {
	*view.Cluster

	guard   *guard.Guard
	keys    *keys
	inquiry *Inquiry

	jobs   []*job
	wakeAt time.Duration // the earliest deadline that the current pass has met, or 0
}

// A job is one level that this node runs. It waits for its delay, announces that it begins, runs its steps, and then waits
// until the roll call has accounted for its target; see confirm.go.
type job struct {
	fencing.Status

	level     []fencing.Device // nil until this node's configuration matches the order
	steps     []fencing.Step   // those that are left
	orderedAt time.Duration
	dueAt     time.Duration // when the next step may run
	recall    string        // why the DC has withdrawn the job, or ""
	objection string        // why another member considers the devices outdated, or ""
	// isHeard is set once the group has delivered the announcement that the devices begin. This controller has then read all
	// earlier events, even if it was paused.
	isHeard bool
	// run is the ID of the step whose agent is running, or "". queries counts the unanswered questions about disk access.
	run      string
	query    step.Token
	queries  int
	hasActed bool // a device other than a heuristic has succeeded

	confirmation
}

// OnOrder handles the DC's order to run a job.
func (r *Runner) OnOrder(from messaging.MemberID, order fencing.Job) {
	isKnown := slices.ContainsFunc(r.jobs, func(j *job) bool { return j.Job.ID == order.ID })
	if order.Runner != r.Member || order.Round != r.Round || isKnown {
		return
	}
	j := &job{Job: order, orderedAt: r.Now.Mono}
	if from != r.DC {
		j.recall = "the DC has changed since the request"
	}
	r.jobs = append(r.jobs, j)
}

// OnRecall handles the DC's withdrawal of a job. It comes too late once a device has acted.
func (r *Runner) OnRecall(from messaging.MemberID, recall *wire.FenceRecall) {
	for _, j := range r.jobs {
		if from == r.DC && j.Job.ID == recall.ID && !recall.IsOutdated {
			j.recall = recall.Why
		}
		if recall.IsOutdated && j.Job.ID == recall.ID {
			j.objection = recall.Why
		}
	}
}

// objectToOutdatedJobs tells other runners that their devices have changed. A runner whose CIB daemon hangs cannot see that.
func (r *Runner) objectToOutdatedJobs() {
	for _, s := range r.Fences.Jobs() {
		if s.Phase != fencing.Running || s.Job.Action == "on" || s.Job.Runner == r.Member || r.Epoch().Compare(s.Job.Version) <= 0 {
			continue
		}
		if _, why := r.findLevel(s.Job); why != "" {
			r.Send(&wire.Message{FenceRecall: &wire.FenceRecall{ID: s.Job.ID, Why: why, IsOutdated: true}})
		}
	}
}

// AnnounceJobs tells a new membership of the group about this node's jobs.
func (r *Runner) AnnounceJobs() {
	for _, j := range r.jobs {
		if !j.isOver {
			r.announce(j)
		}
	}
}

func (r *Runner) announce(j *job) { r.Send(&wire.Message{FenceStatus: new(j.Status)}) }

func (r *Runner) noteOwnStatus(s fencing.Status) {
	for _, j := range r.jobs {
		j.isHeard = j.isHeard || s.Job.Runner == r.Member && s.Job.ID == j.Job.ID && s.Phase == fencing.Running
	}
}

func (r *Runner) advanceJobs() {
	r.wakeAt = 0
	for _, j := range slices.Clone(r.jobs) {
		r.observeTarget(j)
		if j.Phase < fencing.Acted {
			if err := r.advance(j); err != nil {
				r.fail(j, err)
			}
		}
		if j.Phase == fencing.Acted {
			r.confirm(j)
		}
	}
	if r.wakeAt > 0 {
		r.Emit(step.SetTimer{Name: timerJobs, At: r.wakeAt})
	}
}

// isBefore reports whether a time is still to come, and arranges to be called again then.
func (r *Runner) isBefore(at time.Duration) bool {
	if r.Now.Mono < at {
		r.wakeAt = min(cmp.Or(r.wakeAt, at), at)
	}
	return r.Now.Mono < at
}

// advance takes a job as far as it can go now.
func (r *Runner) advance(j *job) error {
	for j.run == "" && j.queries == 0 {
		if j.level != nil && len(j.steps) == 0 {
			return r.finishSteps(j)
		}
		if why := r.whyUnneeded(j); why != "" {
			return withdrawn(why)
		}
		if j.level == nil {
			if err := r.accept(j); err != nil || j.level == nil {
				return err
			}
		}
		if r.isDelayed(j) {
			return nil
		}
		if j.Phase == fencing.Waiting {
			j.Phase = fencing.Running
			r.announce(j)
		}
		if !j.isHeard {
			return nil
		}
		if isDone, err := r.runStep(j); err != nil || !isDone {
			return err
		}
	}
	return nil
}

// accept looks up the devices of an order. It leaves the job without a level while this node's CIB lags.
func (r *Runner) accept(j *job) error {
	level, why := r.findLevel(j.Job)
	isBehind := r.Version.Compare(j.Job.Version) < 0
	switch {
	case why != "" && isBehind && r.isBefore(j.orderedAt+configWait):
		return nil
	case why != "":
		return &fencing.Failure{Cause: fencing.NoDevice, Err: errors.New(why)}
	}
	j.level, j.steps = level, fencing.Steps(level, j.Job.Action)
	j.MayCutOff = j.Job.Action != "on" && fencing.CutsOff(level)
	j.UsesWatchdog = slices.ContainsFunc(level, func(d fencing.Device) bool { return d.Agent == fencing.WatchdogAgent })
	if err := r.checkTerms(j); err != nil {
		return err
	}
	j.dueAt = r.Now.Mono + max(j.Job.Delay, 0) + r.delayOf(j)
	r.Log(step.Warn, "fencing", "target", j.Job.Target, "device", strings.Join(j.Job.Devices, ","), "action", j.Job.Action,
		"delay", j.dueAt-r.Now.Mono)
	if j.dueAt > r.Now.Mono {
		r.announce(j)
		// A device's delay is meant to favor the nodes that it controls. It must not hold up the fencing of other nodes.
		if _, isSure := level[0].Targets(j.Job.Target); !isSure {
			a := r.actionOf(j, j.Job.ID)
			a.Run.Delay = j.dueAt - r.Now.Mono
			r.Emit(step.QueryFenceTarget(a))
		}
	}
	return nil
}

// findLevel returns the devices of an order, or why this node's configuration differs from it. With other parameters, a device
// could switch off the wrong machine and report success. With another level, one of two power supplies could stay on.
func (r *Runner) findLevel(order fencing.Job) (level []fencing.Device, why string) {
	devices := r.Devices(r.Peers.Get(order.Runner.Node).Name)
	for i, id := range order.Devices {
		at := slices.IndexFunc(devices, func(d fencing.Device) bool { return d.ID == id })
		if at < 0 || i >= len(order.Digests) || devices[at].Digest() != order.Digests[i] {
			return nil, "device " + id + " has changed since the request, or " + r.Cfg.Name +
				" and the DC have different configurations of it; check cibd on both nodes"
		}
		level = append(level, devices[at])
	}
	isCovered := func(configured []fencing.Device) bool {
		return !slices.ContainsFunc(configured, func(d fencing.Device) bool { return !slices.Contains(order.Devices, d.ID) })
	}
	if len(level) == 0 || order.Action != "on" && !slices.ContainsFunc(fencing.Levels(r.Root, r.Devices(""), order.Target), isCovered) {
		return nil, "the fence devices of " + order.Target + " have changed since the request"
	}
	return level, ""
}

// delayOf returns the configured delay of a job's next step. Its random part varies between nodes and between jobs.
func (r *Runner) delayOf(j *job) time.Duration {
	st := j.steps[0]
	if can, _ := st.Device.Targets(j.Job.Target); !can || j.Job.Delay < 0 {
		return 0
	}
	least, most := st.Device.Options.Delay(st.Action, j.Job.Target)
	random := crc32.ChecksumIEEE([]byte(r.Boot + j.Job.ID + st.Device.ID))
	return least + time.Duration(random)%(max(most-least, 0)/time.Second+1)*time.Second
}

// isDelayed reports whether a job's next step has to wait.
func (r *Runner) isDelayed(j *job) bool {
	if j.Job.Action == "on" {
		return r.isBefore(j.dueAt)
	}
	if r.Now.Mono < j.dueAt && r.inquiry.IsGone(r.Now.Mono, j.Job.Target) {
		// The delay lets the target fence this node first, which a dead node cannot do.
		r.Log(step.Info, "skipping the fencing delay, because there is evidence that the node is gone", "target", j.Job.Target)
		j.dueAt = r.Now.Mono
	}
	// An "on" of a lost node could restore the target's disks, or one outlet before the other is off.
	mayBeUndone := j.Phase == fencing.Waiting && (j.MayCutOff || len(j.level) > 1)
	return r.isBefore(j.dueAt) || mayBeUndone && r.isBefore(r.Fences.SwitchedOnBy(j.Job.Target))
}

// whyUnneeded returns why no further device of a job should run, or "".
func (r *Runner) whyUnneeded(j *job) string {
	req, n := j.Job.Request, r.Peers.ByName(j.Job.Target)
	isPowerOff := req.Action == "off" && !req.IsPlanned() // A client's power-off stays valid after a reboot.
	switch {
	case len(j.steps) > 0 && j.steps[0].Restores:
		return ""
	case req.Action == "on":
		return cmp.Or(j.recall, r.whyNotSwitchOn(j))
	case n != nil && n.Online() && n.HasRebootedSince(req.BootID) && !isPowerOff && !(j.UsesWatchdog && j.isHeard):
		return req.Target + " has restarted since the request, and no device confirmed the fencing"
	case j.hasActed && (!j.MayCutOff || slices.ContainsFunc(j.steps, func(s fencing.Step) bool { return s.Restores })):
		return "" // The level runs to its end, so that it leaves no outlet off.
	case j.recall != "":
		return j.recall
	case !r.IsConnected():
		return r.Cfg.Name + " has lost its messaging daemon, and cannot tell whether fencing is still needed"
	case req.IsPlanned() && n != nil && n.Online() && n.Member != req.Member && !r.IsCrashLooping(n) &&
		!(j.UsesWatchdog && n.HasRebootedSince(req.BootID)):
		return req.Target + " is a member of the cluster again"

	case req.IsPlanned() && n != nil && r.Roll.IsDown(view.Machine(n)) && !req.IsPending:
		return req.Target + " has shut down or has been fenced since the request"
	case (req.IsPlanned() || j.MayCutOff) && (n == nil || !n.Ring) && !r.Quorum.Quorate && !r.IgnoresQuorum():
		return "this partition has no quorum, and " + req.Target + " may belong to a partition that has quorum"
	}
	return ""
}

// runStep starts a job's next step, and reports whether that step is already done.
func (r *Runner) runStep(j *job) (isDone bool, err error) {
	st := j.steps[0]
	if j.Job.Action == "on" && r.checkOldCopies(j) {
		return false, nil
	}
	if j.entry == nil && j.Job.Action != "on" {
		r.begin(j)
	}
	if st.Device.Agent == fencing.WatchdogAgent {
		if isDone, err = r.awaitWatchdog(j); isDone {
			r.endStep(j)
		}
		return isDone, err
	}
	a := r.actionOf(j, r.Cfg.NewID())
	if err := r.checkDevices(j, a); err != nil {
		return false, err
	}
	j.run = a.Run.ID
	r.keys.beginRegistration(a)
	r.Emit(a)
	return false, nil
}

func (r *Runner) actionOf(j *job, id string) step.RunFence {
	st := j.steps[0]
	return step.RunFence{Device: st.Device, Run: step.FenceRun{
		ID: id, Op: j.Job.ID, Device: st.Device.ID, Target: j.Job.Target, Action: st.Action,
		Timeout: st.Device.Options.Timeout(st.Action, j.Job.Timeout),
	}}
}

// checkDevices returns an error if a step would act on the wrong outlet or reservation key.
func (r *Runner) checkDevices(j *job, a step.RunFence) error {
	if j.steps[0].Restores {
		return nil
	}
	if _, why := r.findLevel(j.Job); why != "" {
		return withdrawn(why)
	}
	return r.keys.checkKeyOfRun(a)
}

// Recheck returns an error if a step whose agent is about to be executed again is no longer needed.
func (r *Runner) Recheck(a step.RunFence) error {
	for _, j := range r.jobs {
		if j.run != a.Run.ID {
			continue
		}
		if why := r.whyUnneeded(j); why != "" {
			return withdrawn(why)
		}
		return r.checkDevices(j, a)
	}
	return withdrawn("the operation has ended")
}

// FenceRan handles the result of a step.
func (r *Runner) FenceRan(ev step.FenceRan) {
	r.keys.endRegistration(ev.ID, ev.Err)
	at := slices.IndexFunc(r.jobs, func(j *job) bool { return j.run == ev.ID })
	if at < 0 {
		return
	}
	j := r.jobs[at]
	st := j.steps[0]
	j.run = ""
	switch {
	case ev.Err == nil:
		j.HasCutOff = j.HasCutOff || j.MayCutOff && st.Device.Unfences
		r.endStep(j)
	case st.Restores:
		r.Log(step.Error, "cannot switch a fenced node on again", "target", j.Job.Target, "device", st.Device.ID, "error", ev.Err.Error())
		r.endStep(j)
	case st.Action == "on" && st.Device.Unfences && fencing.CauseOf(ev.Err) == fencing.NotItsTarget && (j.hasActed || len(j.steps) > 1):
		j.steps = j.steps[1:] // The device does not control this node, so it has nothing to restore.
	default:
		r.fail(j, ev.Err)
	}
	if r.inquiry.HasSilence() {
		r.inquiry.updateInquiry() // The device is free again.
	}
}

// FenceTargetRejected fails a job that is still delayed, because its first device does not control the target.
func (r *Runner) FenceTargetRejected(ev step.FenceTargetRejected) {
	if at := slices.IndexFunc(r.jobs, func(j *job) bool { return j.Job.ID == ev.ID && j.Phase == fencing.Waiting }); at >= 0 {
		r.fail(r.jobs[at], ev.Err)
	}
}

func (r *Runner) endStep(j *job) {
	wasRestore := j.steps[0].Restores
	j.hasActed = j.hasActed || !j.steps[0].Device.IsHeuristic()
	if j.steps = j.steps[1:]; len(j.steps) > 0 {
		j.dueAt = r.Now.Mono + r.delayOf(j)
		if n := r.Peers.ByName(j.Job.Target); n != nil && j.steps[0].Restores && !wasRestore {
			j.stay, j.returnedIn, j.Process = n.JoinedRing, 0, n.Process // All outlets are off, so no boot until now has survived.
		}
		if j.Job.Action == "on" { // The other nodes wait for one device if this node is lost.
			j.isHeard = false
			r.announce(j)
		}
	}
}

// finishSteps checks that the devices' success is still worth something, and announces it.
func (r *Runner) finishSteps(j *job) error {
	if r.checkOwnAccess(j) {
		return nil
	}
	if _, why := r.findLevel(j.Job); cmp.Or(why, j.objection) != "" && j.Job.Action != "on" {
		return errors.New(cmp.Or(why, j.objection)) // The change may have corrected a wrong outlet.
	}
	if err := r.checkTerms(j); err != nil {
		return err
	}
	j.Phase, j.actedAt = fencing.Acted, r.Now.Mono
	r.announce(j)
	return nil
}

func (r *Runner) fail(j *job, err error) {
	j.Phase, j.Why, j.Cause = fencing.Failed, err.Error(), fencing.CauseOf(err)
	if j.Cause == fencing.Withdrawn {
		r.Log(step.Warn, "canceled a fencing action", "target", j.Job.Target, "device", strings.Join(j.Job.Devices, ","), "why", j.Why)
	}
	r.announce(j)
	r.end(j)
}

func (r *Runner) end(j *job) {
	r.jobs = slices.DeleteFunc(r.jobs, func(o *job) bool { return o == j })
	if j.entry != nil {
		r.Roll.EndJob(j.entry)
	}
}

func withdrawn(why string) error {
	return &fencing.Failure{Cause: fencing.Withdrawn, Err: errors.New(why)}
}

// useOfDevices reports whether a fence agent may be running on any node. It also returns the targets that this node's devices
// have fenced, because a stalled ring cannot tell the others that those devices are free again.
func (r *Runner) useOfDevices() (isBusy bool, fenced []string) {
	for _, j := range r.jobs {
		isBusy = isBusy || j.run != ""
		if j.Phase == fencing.Acted && !j.isOver {
			fenced = append(fenced, j.Job.Target)
		}
	}
	isRunningElsewhere := func(s fencing.Status) bool {
		return s.Phase == fencing.Running && s.Job.Runner != r.Member && !s.UsesWatchdog
	}
	return isBusy || slices.ContainsFunc(r.Fences.Jobs(), isRunningElsewhere), fenced
}
