// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/transition/graph"
)

func newFencer(c *view.Cluster) *fencer {
	f := &fencer{
		Cluster: c, coordinator: c.Fences.Coordinator(c.Cfg.NewID), unfenceIDs: map[string]string{}, overtaken: overtakenFencings{},
		migrationLog: map[string]time.Duration{},
	}
	f.coordinator.Observe = f.describeTarget
	f.coordinator.Standing = f.standing
	f.coordinator.DevicesOn = f.Devices
	f.coordinator.IsOutdated = f.LacksFenceConfig
	f.coordinator.IsMigrating = f.isMigrating
	f.coordinator.LongestStall = func() time.Duration { return f.Timeouts.Reform() }
	f.coordinator.LevelsOf = func(target string) ([][]fencing.Device, bool) {
		return f.levelsFor("reboot", target), f.Root != nil
	}
	return f
}

func (f *fencer) standing() fencing.Standing {
	switch {
	case f.Options.Text("no-quorum-policy") == "ignore":
		return fencing.Entitled
	case isQuorumBehind(f.Cluster):
		return fencing.Undecided
	case f.Quorum.Quorate:
		return fencing.Entitled
	}
	return fencing.Minority
}

// adoptFencing takes over the previous DC's unfinished fencing work. It continues the operations that are in
// progress, and marks fenced nodes as down if the CIB does not show them as down yet.
func (f *fencer) adoptFencing() {
	f.cutOffTargets = f.Fences.PartlyCutOff()
	f.sendOutput(f.coordinator.Adopt(f.Now.Mono, f.Now.Wall, f.levelsFor, f.Options.Duration("stonith-timeout"), f.eligibleRunners()))
	for _, n := range f.Peers.All() {
		if f.isFenced(n) && f.HasHistory(n.UUID()) {
			f.states.markDown(n, nil)
		}
	}
	for _, r := range f.Nodes.All() {
		if r.IsFenced() && f.Remote(r.ID) != "" && (!r.Recorded() || f.HasHistory(r.ID)) {
			f.states.markRemoteDown(r.ID, nil)
		}
	}
}

// The reconcile method updates the fencing operations from the members' election votes. Each
// vote lists the fence agents that are running on the voter's node or have just succeeded
// there.
func (f *fencer) reconcile() {
	f.sendOutput(f.coordinator.Reconcile(f.Now.Mono, f.Now.Wall, f.levelsFor, f.Options.Duration("stonith-timeout"), f.eligibleRunners()))
}

// notePlan records the fencing targets of a new transition graph. It also tells the nodes not to start fence agents
// that are no longer needed.
func (f *fencer) notePlan(g *graph.Graph) {
	isFirst := f.planned == nil
	f.planned = map[string]bool{}
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			if a.Operation == "stonith" && a.Attr("CRM_meta_stonith_action") != "on" {
				f.planned[strings.ToLower(a.OnNode)] = true
			}
		}
	}
	f.coordinator.NotePlan()
	f.Fences.KeepFailuresOf(f.planned)
	f.overtaken.keepOnly(func(target string) bool { return f.planned[target] || f.coordinator.TakesDown(target) })
	for _, r := range f.coordinator.RecallUnplanned(f.eligibleRunners()) {
		f.Send(&wire.Message{FenceRecall: &wire.FenceRecall{ID: r.ID, Why: r.Why}})
	}
	if isFirst {
		// This is the DC's first transition graph. Any fencing operations that were inherited from a former DC have
		// been waiting for this graph. Resume or withdraw those operations now.
		f.sendOutput(f.coordinator.Tick(f.Now.Mono, f.Now.Wall, f.eligibleRunners()))
	}
}

// isFenced reports whether a node was fenced and has shown no sign of life afterward.
func (f *fencer) isFenced(n *peer.Node) bool {
	return n != nil && f.Record(n).IsFenced()
}

// describeTarget returns what is known about a fencing target, for use by the fencing
// coordinator.
func (f *fencer) describeTarget(target string) fencing.Target {
	planned := f.planned[strings.ToLower(target)]
	noPlanYet := f.planned == nil
	unplanned := !noPlanYet && !planned
	n := f.Peers.ByName(target)
	if n == nil {
		return fencing.Target{Planned: planned, Unplanned: unplanned, NoPlanYet: noPlanYet, IsRemote: f.Remote(target) != ""}
	}
	r := f.Record(n)
	return fencing.Target{
		BootID: r.LastBoot(), BootedAt: r.BootedAt(), Excused: f.Excused(n), Recovered: f.Recovered(n),
		Quorate: r.Working() && f.Quorum.Quorate, UpSince: r.UpSince().At, HasUpSince: r.UpSince().Set,
		Planned: planned, Unplanned: unplanned, NoPlanYet: noPlanYet, OutOfReach: f.OutOfReach(n), EnteredAt: r.EnteredAt(),
	}
}

// levelsFor lists the fence devices for a target; see [fencing.LevelsTo].
func (f *fencer) levelsFor(action, target string) [][]fencing.Device {
	if f.Root == nil {
		return nil
	}
	return fencing.LevelsTo(action, f.Root, f.Devices(""), target)
}

// fireFencing executes a fencing action of the graph.
func (f *fencer) fireFencing(a *graph.Action) {
	target := a.OnNode
	action := a.Attr("CRM_meta_stonith_action")
	if action == "" {
		action = f.Options.Text("stonith-action")
	}
	if n := f.Peers.ByName(target); action != "on" && f.isFenced(n) {
		f.Log(step.Info, "not fencing a node again, because it was already fenced and has not been seen since", "target", target)
		f.states.markDown(n, f.transitions.confirmLater(a))
		return
	}
	if n := f.Peers.ByName(target); action != "on" && n != nil && f.Record(n).Is(nodes.Unconfirmed) {
		f.Log(step.Info, "the node has just been fenced; waiting for it to leave the ring", "target", target)
		return // The action completes when the node has left the ring.
	}
	if action == "on" && f.postponeUnfencing(a) {
		return
	}
	n := f.Peers.ByName(target)
	if action != "on" && n != nil && f.Record(n).Is(nodes.Member) && f.joins.phase(n.Member) != join.Confirmed &&
		f.joins.phase(n.Member) != join.Nacked && !f.joins.isWaived(n.Member) {
		// The target is joining. The scheduler never runs during a join, so the current plan
		// was made before the target returned, and is out of date.
		f.transitions.invalidate(target + " is joining")
		f.transitions.skipAction(a)
		return
	}
	if action != "on" && n != nil && f.states.dropFenceDevices(n) {
		f.transitions.invalidate("the fence devices on " + target + " stopped when the node shut down")
		f.transitions.skipAction(a)
		return
	}
	if wait, failed := f.Fences.Pause(f.Now.Mono, action, target); wait > 0 {
		f.Log(step.Warn, "delaying fencing after repeated failures", "target", target, "failed", failed, "wait", wait)
		// Retry even if stonith-max-attempts has been reached, because the change that triggered this scheduler
		// run might have repaired the fence device.
		f.retryAfter(max(wait, minRecheckDelay))
		f.transitions.skipAction(a)
		return
	}
	if wait := f.overtaken.pause(target, f.Now.Mono); wait > 0 && action != "on" && n != nil && !n.Online() {
		f.Log(step.Warn, "delaying fencing because the node has repeatedly rejoined before the fence agent finished",
			"target", target, "wait", wait)
		f.retryAfter(max(wait, minRecheckDelay))
		f.transitions.skipAction(a)
		return
	}
	f.Log(step.Warn, "Requesting fencing ("+action+") targeting node "+target, "action", a.ID)
	id := f.Cfg.NewID()
	if action == "on" {
		f.unfenceIDs[strings.ToLower(target)] = id
	} else {
		f.overtaken.noteRequest(target, f.Now.Mono)
	}
	f.startFencing(fencing.Request{
		ID: id, Target: target, Action: action, Client: fencing.Controller + "." + f.UUID(), Origin: f.Cfg.Name,
		Timeout: f.Options.Duration("stonith-timeout"), Delay: delayOf(a), Epoch: f.Fences.Epoch(),
		IfAbsent: action != "on" && n != nil && (!n.Online() || f.Record(n).Is(nodes.CrashLooping)),
		// With IfAbsent, the fencing request is dropped if the node returns. With IfNoQuorum, the request is dropped if
		// quorum returns. Both are safe: if the node still has to be fenced for another reason, the next plan requests
		// the fencing again.
		IfNoQuorum: action != "on" && !f.Quorum.Quorate,
	})
}

// postponeUnfencing skips an unfencing action if the unfencing is not safe yet, and reports whether it has skipped
// the action. Some reasons for postponing might require an administrator to intervene. The method records such a
// reason as the latest entry in the target's fencing history, so that the cluster status shows the reason.
func (f *fencer) postponeUnfencing(a *graph.Action) bool {
	target := a.OnNode
	why, lasting := f.whyNotUnfence(a)
	if why == "" {
		return false
	}
	f.Log(step.Info, "postponing the unfencing of a node", "target", target, "why", why)
	f.transitions.skipAction(a)
	if lasting && !f.isLatestResult(target, why) {
		f.sendOutput(fencing.Postpone(fencing.Request{
			ID: f.Cfg.NewID(), Target: target, Action: "on", Client: fencing.Controller + "." + f.UUID(), Origin: f.Cfg.Name,
		}, why, f.Now.Wall))
	}
	return true
}

// isLatestResult reports whether the status shows the given reason as the latest result of a target's fencing history.
// It ignores the entries that a new one could not displace: the pending ones, and those from a clock that is ahead.
func (f *fencer) isLatestResult(target, why string) bool {
	for _, e := range f.Fences.Shown(target) {
		if e.State != fencing.StatePending && (e.Why == why || !e.Completed.After(f.Now.Wall)) {
			return e.Why == why
		}
	}
	return false
}

func delayOf(a *graph.Action) time.Duration {
	d, _ := value.Duration(a.Attr("CRM_meta_priority_fencing_delay"))
	if d == 0 {
		d, _ = value.Duration(a.Attr("priority-fencing-delay"))
	}
	return d
}

// scheduleRetry arranges another attempt to fence a target after its backoff, unless
// stonith-max-attempts has been reached.
func (f *fencer) scheduleRetry(action, target string) (wait time.Duration, again bool) {
	wait, failed := f.Fences.Pause(f.Now.Mono, action, target)
	if failed >= f.Options.Int("stonith-max-attempts") {
		return 0, false
	}
	wait = max(wait, minRecheckDelay)
	f.retryAfter(wait)
	return wait, true
}

// maxUnfencings limits the number of unfencing requests that wait for the metadata of
// fence agents.
const maxUnfencings = 1024

// resumeUnfencings starts the requests that waited for the metadata of a fence agent.
func (f *fencer) resumeUnfencings() {
	held := f.unfencings
	f.unfencings = nil
	for _, req := range held {
		f.startFencing(req)
	}
}

// dropUnfencings fails the queued unfencing requests for a node that is about to be
// fenced. If those requests ran later, they would undo the fencing.
func (f *fencer) dropUnfencings(target string) {
	var kept []fencing.Request
	for _, req := range f.unfencings {
		if strings.EqualFold(req.Target, target) {
			f.sendOutput(fencing.Refuse(req, "the node is being fenced", f.Now.Wall))
		} else {
			kept = append(kept, req)
		}
	}
	f.unfencings = kept
}

// startFencing begins a fencing or unfencing operation. An unfencing first waits for the fence
// agents' metadata, because the metadata determines which devices take part. A fencing starts at
// once.
func (f *fencer) startFencing(req fencing.Request) {
	if req.Action != "on" {
		f.dropUnfencings(req.Target)
	} else if f.FenceAgents.Awaited() && !f.coordinator.TakesDown(req.Target) && len(f.unfencings) < maxUnfencings {
		f.unfencings = append(f.unfencings, req)
		return
	}
	refuted := ""
	if n := f.Peers.ByName(req.Target); n != nil {
		req.BootID, refuted = f.Record(n).Boot(), f.Record(n).RefutedDevice()
		// Use the node's own spelling. Node names are case-insensitive, but a fence device might compare the names of
		// outlets or virtual machines exactly.
		req.Target = n.Name
	} else if name := f.Remote(req.Target); name != "" {
		req.Target = name
	}
	devices := f.Devices("")
	req.Hint = fencing.Hint(f.Root, devices, req.Action, req.Target)
	levels := fencing.LevelsTo(req.Action, f.Root, devices, req.Target)
	if req.Action != "on" {
		levels = levelsAfter(levels, refuted)
		if req.Delay == 0 && !req.NoDelay {
			req.Delay = f.raceDelay(req.Target)
		}
	}
	f.sendOutput(f.coordinator.Start(f.Now.Mono, f.Now.Wall, req, levels, f.eligibleRunners()))
}

// levelsAfter rotates a list of fencing levels so that the given device is tried last. The new list begins after the
// last level that contains the device. Use the function for a device that has reported success without fencing its
// target. If that device stayed first, it would end every attempt with another false success, and the later levels
// would never be tried.
func levelsAfter(levels [][]fencing.Device, device string) [][]fencing.Device {
	for i, level := range slices.Backward(levels) {
		if slices.ContainsFunc(level, func(d fencing.Device) bool { return d.ID == device }) {
			return slices.Concat(levels[i+1:], levels[:i+1])
		}
	}
	return levels
}

// sendOutput turns the fencing coordinator's output into messages. It sends results first,
// because a result can make it unnecessary to run a device.
func (f *fencer) sendOutput(out fencing.Output) {
	for _, e := range out.Events {
		we := wire.FenceEvent(f.VetFencing(e))
		f.Send(&wire.Message{FenceEvent: &we})
	}
	for _, r := range out.Runs {
		n := f.Peers.ByName(r.Node)
		if n == nil {
			continue
		}
		delay := r.DelayBase
		if spread := int64((r.DelayLimit - r.DelayBase) / time.Second); spread > 0 {
			delay += time.Duration(f.jitter(r.ID, spread+1)) * time.Second
		}
		f.Send(&wire.Message{FenceRun: &wire.FenceRun{
			To: n.ID, ID: r.ID, Op: r.Op, Device: r.Device.ID, Target: r.Target, Action: r.Action, Timeout: r.Timeout, Delay: delay,
			AdminEpoch: f.Version.AdminEpoch, Epoch: f.Version.Epoch, BootID: r.BootID, IfAbsent: r.IfAbsent,
			IfUnusable: r.IfUnusable, IfNoQuorum: r.IfNoQuorum, Ring: f.Ring.Seq, Digest: r.Digest,
		}})
	}
}

// jitter returns a pseudo-random number below n for a fencing delay. The number varies from node
// to node and from one device run to the next.
func (f *fencer) jitter(id string, n int64) int64 {
	h := uint64(14695981039346656037)
	for _, b := range []byte(f.Boot + id) {
		h = (h ^ uint64(b)) * 1099511628211
	}
	return int64(h % uint64(n)) //nolint:gosec // n is positive and small
}

// onFenceRan handles the result of running a fence device.
func (f *fencer) onFenceRan(a fencing.Answer) {
	if a.CutOff != "" {
		f.noteCutOff(a.CutOff)
	}
	f.sendOutput(f.coordinator.Answered(f.Now.Mono, f.Now.Wall, a, f.eligibleRunners()))
}

// onFenced handles a finished fencing operation.
func (f *fencer) onFenced(e fencing.Event) {
	f.checkUnfencingNeeded(e)
	f.overtaken.noteResult(e, f.Now.Mono)
	if e.Abandoned || e.Withdrawn() {
		// While two partitions merge, the DC of the other partition can mark even this DC's request as abandoned. The
		// fencing log accepts only one result for each request, so this request can no longer succeed. The graph must
		// therefore stop waiting for it.
		f.onInconclusiveFencing(e)
		return
	}
	if e.State == fencing.StateFailed {
		f.transitions.confirmFencing(e, true)
		if wait, again := f.scheduleRetry(e.Action, e.Target); e.Action == "on" {
			f.Log(step.Error, "unfencing failed; resources that require it cannot start on the node",
				"target", e.Target, "will_retry", again)
		} else if again {
			f.Log(step.Error, "fencing failed; the node's resources cannot be recovered until it is fenced",
				"target", e.Target, "retry_in", wait)
		} else {
			f.Log(step.Error, "giving up on fencing until the cluster changes; fence the node by hand, "+
				"or make sure that it is off and run stonith_admin --confirm",
				"target", e.Target, "stonith_max_attempts", f.Options.Int("stonith-max-attempts"))
		}
		return
	}
	n := f.Peers.ByName(e.Target)
	if e.Action == "on" {
		f.onUnfenced(n, e)
		return
	}
	if n == nil && !e.Back {
		f.onNonPeerFenced(e)
		return
	}
	if e.Back || !f.Record(n).Is(nodes.Unconfirmed, nodes.Fenced, nodes.CutOff) {
		f.onInconclusiveFencing(e)
		return
	}
	if f.Record(n).Is(nodes.Unconfirmed) {
		f.Log(step.Warn, "a fenced node is still in the ring; "+
			"its resources will be recovered once the node has left the ring or has stopped the resources", "target", e.Target)
		f.states.syncNodeStates()
		if !f.transitions.firedFencing(e.Target) {
			f.transitions.invalidate("external fencing of " + e.Target)
		}
		return
	}
	f.confirmDown(n, e)
}

// onUnfenced handles a successful "on" operation. If this DC requested the operation for an unfencing action of
// the graph, the method confirms that action. No other "on" operation confirms the action, for two reasons. An
// earlier operation might have used outdated device parameters, and a client's request might merely have switched
// the power on.
func (f *fencer) onUnfenced(n *peer.Node, e fencing.Event) {
	if f.EndsCutOff(e) {
		f.states.clearCutOff(n)
	}
	switch {
	case e.ID != f.unfenceIDs[strings.ToLower(e.Target)]:
	case e.Joined:
		f.transitions.invalidate("the unfencing of " + e.Target + " was already requested by an earlier transition")
		f.transitions.confirmFencing(e, true)
	default:
		f.transitions.noteUnfenced(e)
	}
}

// onNonPeerFenced handles the successful fencing of a target that is not a known cluster node, such as a remote node.
func (f *fencer) onNonPeerFenced(e fencing.Event) {
	switch name, confirm := f.Remote(e.Target), f.transitions.confirmFencingLater(e); {
	case name != "":
		f.states.markRemoteDown(name, confirm)
		f.transitions.invalidate("remote node " + name + " was fenced")
	case f.states.markUnlistedDown(e.Target, confirm):
		f.transitions.invalidate("node " + e.Target + " was fenced")
	default:
		f.transitions.confirmFencing(e, false)
	}
}

// onInconclusiveFencing handles an inconclusive fencing result: no device failed, but the target
// is not known to be down. The actions that wait for the fencing stay blocked, and the
// next plan is computed from the target's present state.
func (f *fencer) onInconclusiveFencing(e fencing.Event) {
	f.transitions.invalidate("the fencing of " + e.Target + " was inconclusive")
	f.transitions.confirmFencing(e, true)
	f.states.syncNodeStates()
}

// confirmDown handles the confirmation that a fenced node runs no resources.
func (f *fencer) confirmDown(n *peer.Node, e fencing.Event) {
	f.states.markDown(n, f.transitions.confirmFencingLater(e))
	if !f.transitions.firedFencing(e.Target) {
		f.transitions.invalidate("external fencing of " + e.Target)
	}
}

// onFenceManual handles an operator's confirmation that a node is down.
func (f *fencer) onFenceManual(msg *wire.FenceManual) {
	e := wire.FenceEvent{
		ID: f.Cfg.NewID(), Target: msg.Target, Action: "off", Device: "manual_ack", Client: msg.Client, Origin: msg.Origin,
		Delegate: "a human", State: fencing.StateSuccess, Completed: f.Now.Wall,
	}
	if n := f.Peers.ByName(msg.Target); n != nil && n.Online() || f.isConnected(msg.Target) {
		e.State, e.Why = fencing.StateFailed, "the node is not down: it is a member of the cluster"
	}
	f.Send(&wire.Message{FenceEvent: &e})
}

// onDeadline handles the expired deadlines of the fencing coordinator.
func (f *fencer) onDeadline() {
	f.sendOutput(f.coordinator.Tick(f.Now.Mono, f.Now.Wall, f.eligibleRunners()))
}

// onRunnerLost handles the loss of a node that may have been running a fence device.
func (f *fencer) onRunnerLost(n *peer.Node) {
	f.sendOutput(f.coordinator.Lost(f.Now.Mono, f.Now.Wall, n.Name, f.eligibleRunners()))
}
