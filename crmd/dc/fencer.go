// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
)

const (
	// abandonAfter is how long a pending operation that nobody continues waits for its client to repeat the request.
	abandonAfter = 5 * time.Second
	// maxConfigWait is how long a request waits for the DC's CIB to be current. A hung CIB daemon is restarted in that time.
	maxConfigWait = 20 * time.Second
	maxOperations = 1024
)

// A fencer turns fencing requests into jobs. It runs one operation at a time for each target, in the order of the requests.
type fencer struct {
	*view.Cluster

	joins       *joins
	states      *nodeStates
	transitions *transitions
	writer      *writer

	operations []*operation
	failedOn   string // the runner of the last job that failed
	// orphans holds the time at which each pending operation was first seen without a job or a request.
	orphans map[string]time.Duration

	planned         map[string]bool   // lowercase names of the latest plan's fencing targets; nil before the first plan
	unfenceIDs      map[string]string // the request ID of each target's latest unfencing, by lowercase name
	retries         []time.Duration   // the times at which the backoffs of failed fencings end
	awaitsOpenRound bool              // an unfencing has been postponed until the round is open
}

// An operation is a request that has no result yet.
type operation struct {
	fencing.Request

	requestedAt time.Duration
	// shares is the ID of an earlier operation whose result answers this request too, or "".
	shares   string
	attempts fencing.Attempts
	delayed  []string        // the first devices of the levels whose delay has passed
	job      *fencing.Status // nil between jobs
	round    int             // the value of [view.Cluster.Rounds] when the job was last known to exist
	recall   string          // why the request is no longer needed, or ""
}

func (f *fencer) find(id string) *operation {
	if at := slices.IndexFunc(f.operations, func(o *operation) bool { return o.ID == id }); at >= 0 {
		return f.operations[at]
	}
	return nil
}

// takesDown reports whether a node is being switched off or rebooted.
func (f *fencer) takesDown(target string) bool {
	return slices.ContainsFunc(f.operations, func(o *operation) bool { return o.Action != "on" && strings.EqualFold(o.Target, target) })
}

// onRequest handles the request of a client.
func (f *fencer) onRequest(req fencing.Request) {
	switch result, hasEnded := f.Fences.Result(req.ID); {
	case f.Root == nil, f.find(req.ID) != nil:
	case hasEnded:
		f.announce(result)

	default:
		if req.Timeout <= 0 {
			req.Timeout = f.Options.Duration("stonith-timeout")
		}
		f.enqueue(req)
	}
}

func (f *fencer) enqueue(req fencing.Request) {
	// A fence device may compare the names of outlets or virtual machines exactly.
	req.Target = cmp.Or(f.NameOf(f.MachineNamed(req.Target)), req.Target)
	switch {
	case req.Action == "on" && f.takesDown(req.Target):
		f.announce(req.Failure("the node is being fenced", fencing.Withdrawn, f.Now.Wall))
	case len(f.operations) >= maxOperations:
		f.announce(req.Failure("too many fencing requests are waiting; try again", "", f.Now.Wall))
	default:
		f.operations = append(f.operations, &operation{Request: req, requestedAt: f.Now.Mono, shares: f.findEquivalent(req)})
		f.announce(req.Event(fencing.StatePending))
	}
}

// findEquivalent returns the ID of the latest operation against a request's target if it fulfills that request too. A client that
// asks after a device may have acted, or after the target has entered the ring, wants the next boot to be fenced.
func (f *fencer) findEquivalent(req fencing.Request) string {
	for _, o := range slices.Backward(f.operations) {
		if !strings.EqualFold(o.Target, req.Target) {
			continue
		}
		n := f.Peers.ByName(req.Target)
		hasActed := o.job != nil && (o.job.Phase == fencing.Acted || o.job.Phase == fencing.Running && len(o.job.Job.Devices) > 1)
		isLate := hasActed || n != nil && n.EnteredAt > o.requestedAt
		if req.Action != "on" && o.recall == "" && (req.IsPlanned() && o.Action != "on" || req.Action == o.Action && !isLate) {
			return cmp.Or(o.shares, o.ID)
		}
		break
	}
	return ""
}

func (f *fencer) announce(e fencing.Event) { f.Send(&wire.Message{FenceEvent: &e}) }

// onStatus handles a runner's announcement. A job that another DC has ordered becomes an operation of this one.
func (f *fencer) onStatus(s fencing.Status) {
	o := f.find(s.Job.ID)
	if _, hasEnded := f.Fences.Result(s.Job.ID); o == nil && s.Phase != fencing.Failed && !hasEnded {
		o = &operation{Request: s.Job.Request, requestedAt: f.Now.Mono}
		f.operations = slices.Insert(f.operations, 0, o)
		f.recallIfUnplanned(o)
	}
	switch {
	case o == nil, o.job != nil && o.job.Job.Runner.Node != s.Job.Runner.Node:
	case s.Phase != fencing.Failed:
		if o.job, o.round = &s, f.Rounds; s.Phase == fencing.Running {
			o.delayed = append(o.delayed, s.Job.Devices[0])
		}
	case s.Cause == fencing.Withdrawn:
		f.endJob(o, s)
		f.fail(o, joinWhy(o.attempts.Why, s.Why), fencing.Withdrawn)
	default:
		f.endJob(o, s)
		f.failedOn = f.Peers.Get(s.Job.Runner.Node).Name
		o.attempts.Failed(s, f.failedOn)
	}
}

// endJob handles a job that has not succeeded. Its target may have lost its disks all the same. A cluster node asks its devices
// about that, but a remote node does not.
func (f *fencer) endJob(o *operation, s fencing.Status) {
	if o.job = nil; s.HasCutOff || s.MayCutOff && f.Peers.ByName(o.Target) == nil {
		f.requireUnfencing(o.Target)
	}
}

func (f *fencer) fail(o *operation, why string, cause fencing.Cause) {
	e := o.Failure(why, cause, f.Now.Wall)
	f.announce(e)
	f.finish(e)
}

// finish removes an operation that has a result, and passes that result on to the requests that share it. They run on their
// own if the operation was withdrawn.
func (f *fencer) finish(e fencing.Event) {
	f.operations = slices.DeleteFunc(f.operations, func(o *operation) bool {
		if o.shares == e.ID && !e.Withdrawn() && !e.Abandoned {
			shared := e
			shared.ID, shared.Action, shared.Client, shared.Origin, shared.Joined = o.ID, o.Action, o.Client, o.Origin, true
			f.announce(shared)
			return true
		}
		if o.shares == e.ID {
			o.shares = ""
		}
		return o.ID == e.ID
	})
}

// proceed orders the jobs that are due.
func (f *fencer) proceed() {
	for _, s := range f.Fences.Jobs() {
		if f.find(s.Job.ID) == nil {
			f.onStatus(s)
		}
	}
	if f.ReportWaitLeft() > 0 || f.Root == nil {
		return // A member may be about to announce its jobs.
	}
	busy := map[string]bool{}
	for _, o := range slices.Clone(f.operations) {
		target := strings.ToLower(o.Target)
		if result, hasEnded := f.Fences.Result(o.ID); hasEnded {
			f.finish(result) // Another partition has ended the operation.
		} else if f.checkRunner(o); o.job == nil && f.find(o.ID) != nil && (o.recall != "" || o.shares == "" && !busy[target]) {
			f.advance(o)
		}
		busy[target] = busy[target] || f.find(o.ID) != nil && o.shares == ""
	}
	f.abandonOrphans()
}

// checkRunner ends a job that its runner has not announced again after a change of the group.
func (f *fencer) checkRunner(o *operation) {
	if o.job == nil || o.round == f.Rounds {
		return
	}
	s, n := *o.job, f.Peers.Get(o.job.Job.Runner.Node)
	if n.Member == s.Job.Runner && !f.Roll.IsAccountedFor(view.Machine(n)) {
		return // The runner is slow to report.
	}
	if f.endJob(o, s); n.Member != s.Job.Runner {
		o.attempts.Why, o.attempts.Cause = n.Name+" was lost while it was running the fence agent", ""
	}
}

// advance orders an operation's next job, or ends the operation.
func (f *fencer) advance(o *operation) {
	if why := f.whyWithdrawn(o); why != "" {
		f.fail(o, joinWhy(o.attempts.Why, why), fencing.Withdrawn)
		return
	}
	// With an outdated outlet or level, a fencing could succeed although its target keeps running.
	isOutdated := f.Stale || f.DistrustsCIB() || f.Version.Compare(o.Version) < 0
	if deadline := o.requestedAt + maxConfigWait; isOutdated && f.Now.Mono >= deadline {
		f.fail(o, "the CIB of "+f.Cfg.Name+" may be outdated: make sure that cibd runs on all nodes, and try again", "")
		return
	} else if isOutdated || isQuorumBehind(f.Cluster) || o.Action == "on" && f.FenceAgents.Awaited() || o.IsPlanned() && f.planned == nil {
		f.Emit(step.SetTimer{Name: timerFence, At: f.Now.Mono + time.Second})
		return
	}
	devices := f.Devices("")
	levels := fencing.LevelsTo(o.Action, f.Root, devices, o.Target)
	attempts := &o.attempts
	level, runner := attempts.Next(o.Request, levels, f.runners())
	switch {
	case level == nil && attempts.Why == "":
		f.fail(o, joinWhy(fencing.WhyNoRunner(o.Request, levels), fencing.Hint(f.Root, devices, o.Action, o.Target)), fencing.NoDevice)
	case level == nil:
		if attempts.Cause == "" && f.Now.Mono-o.requestedAt >= o.Timeout {
			attempts.Cause = fencing.TimedOut // Together, the devices have used up the timeout.
		}
		f.fail(o, joinWhy(attempts.Why, fencing.Hint(f.Root, devices, o.Action, o.Target)), attempts.Cause)
	case !slices.ContainsFunc(level, f.isBusy):
		f.order(o, level, f.Peers.ByName(runner))
	}
}

func (f *fencer) order(o *operation, level []fencing.Device, runner *peer.Node) {
	if o.Delay == 0 && o.Action != "on" && o.attempts.Why == "" {
		o.Delay = f.raceDelay(o.Target)
	}
	job := fencing.Job{Request: o.Request, Runner: runner.Member, Round: f.Round, Devices: fencing.IDs(level)}
	if job.Version = f.Epoch(); o.Delay > 0 {
		job.Delay = max(o.requestedAt+o.Delay-f.Now.Mono, 0) // The delay applies once to the whole operation.
	}
	if slices.Contains(o.delayed, job.Devices[0]) {
		job.Delay = -1
	}
	onRunner := f.Devices(runner.Name) // Rules can give each node its own parameters.
	for _, d := range level {
		if at := slices.IndexFunc(onRunner, func(o fencing.Device) bool { return o.ID == d.ID }); at >= 0 {
			d = onRunner[at]
		}
		job.Digests = append(job.Digests, d.Digest())
	}
	o.job, o.round = &fencing.Status{Job: job}, f.Rounds
	f.Send(&wire.Message{FenceJob: &job})
}

// whyWithdrawn returns why an operation needs no further job, or "". The runner checks the target's state.
func (f *fencer) whyWithdrawn(o *operation) string {
	origin := f.Peers.ByName(o.Origin)
	if !o.IsPlanned() && (origin == nil || !origin.Online()) {
		return "the node that made the request has left"
	}
	return o.recall
}

// runners lists the nodes that may run fence devices, starting with this one. A node need not have joined yet.
func (f *fencer) runners() (names []string) {
	for _, n := range f.Peers.All() {
		switch m := view.Machine(n); {
		case !n.Online(), !f.Roll.IsPresent(m), !f.Roll.IsAccountedFor(m), f.IsCrashLooping(n), f.joins.isDying(n):
		case n.ID == f.Cfg.Self:
			names = slices.Insert(names, 0, n.Name)
		default:
			names = append(names, n.Name)
		}
	}
	if at := slices.Index(names, f.failedOn); at >= 0 { // That node may be unable to reach the devices.
		names = append(slices.Delete(names, at, at+1), f.failedOn)
	}
	return names
}

// isBusy reports whether a device has reached its limit of concurrent actions.
func (f *fencer) isBusy(d fencing.Device) bool {
	running := 0
	for _, o := range f.operations {
		if o.job != nil && o.job.Phase < fencing.Acted && slices.Contains(o.job.Job.Devices, d.ID) {
			running++
		}
	}
	return d.Options.ActionLimit >= 0 && running >= max(1, d.Options.ActionLimit)
}

// abandonOrphans ends the pending operations of a former DC that have no job, unless their clients repeat the request in time.
func (f *fencer) abandonOrphans() {
	former := f.orphans
	f.orphans = nil
	for _, e := range f.Fences.Pending() {
		if f.find(e.ID) != nil {
			continue
		}
		since := cmp.Or(former[e.ID], f.Now.Mono)
		if f.Now.Mono >= since+abandonAfter {
			e.State, e.Abandoned, e.Completed, since = fencing.StateFailed, true, f.Now.Wall, f.Now.Mono
			e.Why = "the DC that was responsible for the operation has left"
			f.announce(e)
		}
		if f.orphans == nil {
			f.orphans = map[string]time.Duration{}
		}
		f.orphans[e.ID] = since
		f.Emit(step.SetTimer{Name: timerFence, At: f.Now.Mono + time.Second})
	}
}

func joinWhy(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), "; ")
}

// recallIfUnplanned withdraws a planned fencing that the latest plan lacks, and an unfencing that would delay a planned fencing.
func (f *fencer) recallIfUnplanned(o *operation) {
	isShared := slices.ContainsFunc(f.operations, func(other *operation) bool { return other.shares == o.ID && !other.IsPlanned() })
	switch isPlanned := f.planned[strings.ToLower(o.Target)]; {
	case f.planned == nil || o.recall != "" || !o.IsPlanned() || isShared:
		return
	case o.Action == "on" && isPlanned:
		o.recall = o.Target + " is being fenced"
	case o.Action != "on" && !isPlanned:
		o.recall = "the scheduler no longer requires the fencing of " + o.Target
	default:
		return
	}
	f.Send(&wire.Message{FenceRecall: &wire.FenceRecall{ID: o.ID, Why: o.recall}})
}

// requireUnfencing clears the record that a node was unfenced, because an incomplete fencing may have revoked its access.
func (f *fencer) requireUnfencing(target string) {
	if id := cmp.Or(attrs.NodeID(f.Root, target), target); f.Seen.Attr(id, view.UnfencedAttr) != "" {
		f.Log(step.Warn, "unfencing a node again because an incomplete fencing operation may have revoked the node's access", "target", target)
		f.writer.setAttr(cib.AttrUpdate{Node: target, Name: view.UnfencedAttr, Value: "0"}, nil)
	}
}
