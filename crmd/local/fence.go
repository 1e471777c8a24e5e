// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine/status"
)

// ErrFenced is the exit error of a controller that has learned that its own node was fenced.
var ErrFenced = errors.New("crmd: this node was fenced; it stays out of the cluster until it is started again")

// OnFenceRun handles the DC's order to run a fence device.
func (l *Node) OnFenceRun(from messaging.MemberID, f *wire.FenceRun) {
	if f.To != l.Cfg.Self && !strings.EqualFold(f.Target, l.name) || from != l.DC || l.Root == nil {
		return
	}
	if f.Action != "on" && strings.EqualFold(f.Target, l.name) && l.CutsOff(f.Device) {
		l.DoubtAccess() // The fence agent may cut off this node even if the fencing is reported as failed.
	}
	if l.deferUntilConfigured(from, f) {
		return
	}
	devices := l.Devices(l.Cfg.Name)
	at := slices.IndexFunc(devices, func(d fencing.Device) bool { return d.ID == f.Device })
	if at >= 0 && devices[at].Agent == fencing.WatchdogAgent {
		l.fenceByWatchdog(f)
		return
	}
	if f.To != l.Cfg.Self {
		return
	}
	if at < 0 {
		l.Send(&wire.Message{FenceRan: &wire.FenceRan{ID: f.ID, Op: f.Op, Why: "no fence device " + f.Device}})
		return
	}
	l.Log(step.Warn, "fencing", "target", f.Target, "device", f.Device, "action", f.Action, "delay", f.Delay)
	d := delayedRun{action: step.RunFence{Run: *f, Device: devices[at]}, orderedAt: l.Now.Mono, due: l.Now.Mono + f.Delay}
	if n := l.Peers.ByName(f.Target); n != nil {
		d.boot = l.Record(n).LastBoot()
	}
	d.mayUndoFencing = f.Action == "on" && devices[at].Unfences || l.restoresSharedOutlet(f)
	if d.mayUndoFencing {
		d.witnesses = l.askWitnesses(f)
	}
	l.Fences.BeginOwn(l.Now.Mono, fencing.Attempt{
		ID: f.ID, Op: f.Op, Device: f.Device, Target: f.Target, Action: f.Action, Timeout: f.Timeout, Delay: f.Delay,
	}, l.bootToReport(f.Target))
	if _, sure := devices[at].Targets(f.Target); !sure && f.Delay > 0 {
		l.Emit(step.QueryFenceTarget(d.action))
	}
	l.delayed = append(l.delayed, d)
	l.runDelayed()
}

// FenceTargetRejected handles a fence device's answer that it does not control the target. If the fencing order is
// still waiting for its delay to expire, the order fails at once.
//
// A device's delay is meant to let the nodes that the device controls win a fence race. If the delay also applied to
// other targets, both halves of a split cluster would wait equally long, and neither half would have an advantage.
func (l *Node) FenceTargetRejected(ev step.FenceTargetRejected) {
	if at := slices.IndexFunc(l.delayed, func(d delayedRun) bool { return d.action.Run.ID == ev.ID }); at >= 0 {
		l.delayed = slices.Delete(l.delayed, at, at+1)
		l.FenceRan(ev.ID, ev.Op, ev.Err)
	}
}

// OnFenceRecall handles the DC's withdrawal of an order to run a fence device. The fence agent must not start after
// that.
func (l *Node) OnFenceRecall(from messaging.MemberID, r *wire.FenceRecall) {
	if from == l.DC {
		l.Fences.RecallOwn(r.ID, r.Why)
		l.recallWatchdogFencing(r)
		l.runDelayed()
	}
}

// bootToReport returns the target's boot ID for a fence agent that is about to start. This
// node later reports that ID together with the agent's result, as proof that the target is
// fenced; see [fencing.RunReport].
//
// The method returns "" unless this node has joined a partition with quorum. Otherwise the agent's result proves
// nothing, because other nodes can start resources on the target without fencing this node first.
func (l *Node) bootToReport(target string) string {
	n := l.Peers.ByName(target)
	if n == nil || !l.HasCurrentQuorum() || l.joined == 0 {
		return ""
	}
	return l.Record(n).LastBoot()
}

const timerFenceDelay = "fence delay"

// A delayedRun is a command to run a fence device that cannot start yet. It waits for a fencing delay to pass, or for
// the other controllers to acknowledge an unfencing. The DC limits the number of such commands.
type delayedRun struct {
	action     step.RunFence
	orderedAt  time.Duration // when the order arrived
	due        time.Duration
	wasDue     bool                 // [delayedRun.postponeIfLate] has seen the end of the delay
	hasExpired bool                 // the order timed out while this controller was paused
	boot       string               // the target's boot ID when the order arrived
	witnesses  []messaging.MemberID // the controllers that have yet to acknowledge an unfencing
	// mayUndoFencing is set for an "on" action that could undo a concurrent fencing of the same node. That node would
	// then keep running as if it had not been fenced.
	mayUndoFencing bool
}

const (
	// maxLateness is how late a controller may notice the end of a fencing delay in normal operation. A controller that
	// notices it any later assumes that it was paused.
	maxLateness = 500 * time.Millisecond
	// catchUpTime is how long a controller that was paused reads its queued events before it starts a fence agent.
	catchUpTime = 2 * time.Second
	// spareTime is how late a fence agent may start and still get its full timeout. If the agent starts later, its
	// timeout is shortened. The value leaves one second for the agent's result to reach the DC.
	spareTime = fencing.AnswerGrace - time.Second
)

// postponeIfLate extends a fencing delay if the controller was paused at the time when the delay ended. During the
// extension, the controller reads queued events that might make the order obsolete. A delay is extended at most
// once. After a long pause, the agent's timeout is shortened, because the DC's timer has kept running.
func (d *delayedRun) postponeIfLate(now time.Duration) {
	if d.wasDue || now < d.due {
		return
	}
	d.wasDue = true
	if run := &d.action.Run; now-d.due > maxLateness && run.Action != "on" {
		run.Timeout -= max(now+catchUpTime-d.due-spareTime, 0)
		d.due, d.hasExpired = now+catchUpTime, run.Timeout <= 0
	}
}

// OnEvidenceAnswer handles a fence device's answer to a query for evidence.
func (l *Node) OnEvidenceAnswer(ev step.EvidenceAnswer) {
	l.noteAnswer(ev)
	l.runDelayed()
	l.updateInquiry()
}

// endDelayOnEvidence ends the delay before the fencing of a node that is known to be dead. The delay lets the target
// fence this node first, which a dead node cannot do.
func (l *Node) endDelayOnEvidence(d *delayedRun) {
	if run := &d.action.Run; l.Now.Mono < d.due && run.Action != "on" && l.inquiry.IsGone(l.Now.Mono, run.Target) {
		l.Log(step.Info, "skipping the fencing delay, because there is evidence that the node is gone", "target", run.Target)
		d.due = l.Now.Mono
	}
}

// runDelayed starts the fence devices that are due, and withdraws the orders that are no
// longer needed. The delay is handled here and not in crmd/engine, so that an order can be
// withdrawn until the moment its agent starts.
func (l *Node) runDelayed() {
	var waiting []delayedRun
	var wakeups []time.Duration
	for _, d := range l.delayed {
		l.endDelayOnEvidence(&d)
		d.postponeIfLate(l.Now.Mono)
		run := &d.action.Run
		why := cmp.Or(l.whyObsolete(run, d.action.Device), l.whyTargetEscaped(d))
		if why == "" && d.hasExpired {
			why = "the fencing request timed out while the controller of " + l.name + " was paused"
		}
		if why == "" && d.mayUndoFencing {
			why = l.whyNotUnfence(d)
		}
		if why == "" && run.Delay > 0 && l.Now.Mono >= d.due && !l.isConnected() {
			why = l.name + " has lost its messaging daemon, and cannot tell whether fencing is still needed"
		}
		if why == "" && l.Now.Mono >= d.due { // The changed configuration might still arrive before the delay ends.
			why = l.whyMissedChange(run)
		}
		switch keyErr := l.checkKeyOfRun(d.action); {
		case why != "":
			l.Log(step.Warn, "canceled a fencing action before running the fence device",
				"target", run.Target, "device", run.Device, "why", why)
			l.FenceRan(run.ID, run.Op, &fencing.Failure{Cause: fencing.Withdrawn, Err: errors.New(why)})
		case keyErr != nil:
			l.FenceRan(run.ID, run.Op, keyErr)
		case l.Now.Mono < d.due:
			waiting, wakeups = append(waiting, d), append(wakeups, d.due)
		case l.Now.Mono < d.due+voteWait && l.mayHaveReturned(run):
			waiting, wakeups = append(waiting, d), append(wakeups, d.due+voteWait)
		case len(d.witnesses) > 0:
			waiting, wakeups = append(waiting, d), append(wakeups, d.due+run.Timeout)
		default:
			if d.mayUndoFencing {
				// Subtract the time spent waiting for acknowledgments from the timeout. The other nodes might have
				// started their timers when they acknowledged the order.
				run.Timeout -= l.Now.Mono - d.due
			} else if run.Action != "on" {
				l.running[run.ID] = d
			}
			run.Delay = 0
			l.beginRegistration(d.action)
			l.Emit(d.action)
		}
	}
	l.delayed = waiting
	if len(waiting) > 0 {
		l.Emit(step.SetTimer{Name: timerFenceDelay, At: slices.Min(wakeups)})
	}
}

// RecheckFence returns an error if a fencing order has become invalid since this node began to execute it.
func (l *Node) RecheckFence(a step.RunFence) error {
	why := cmp.Or(l.whyObsolete(&a.Run, a.Device), l.whyTargetEscaped(l.running[a.Run.ID]), l.whyReconfigured(a), l.whyMissedChange(&a.Run))
	if why != "" {
		return &fencing.Failure{Cause: fencing.Withdrawn, Err: errors.New(why)}
	}
	return l.checkKeyOfRun(a)
}

// whyReconfigured returns a reason to cancel a fencing if its device was changed, stopped, deleted or banned from this
// node after the DC sent the order. Otherwise it returns "". With outdated parameters, the device could switch off the
// wrong machine and report success.
func (l *Node) whyReconfigured(a step.RunFence) string {
	isSame := func(d fencing.Device) bool {
		isNewlyBanned := d.Banned[l.name] && !a.Device.Banned[l.name]
		return d.ID == a.Device.ID && d.Agent == a.Device.Agent && maps.Equal(d.Params, a.Device.Params) && !isNewlyBanned
	}
	if a.Run.Action == "on" || l.Root == nil || slices.ContainsFunc(l.Devices(l.Cfg.Name), isSame) {
		return ""
	}
	return "device " + a.Device.ID + " was changed or stopped after the fencing was requested"
}

// whyObsolete returns the reason to withdraw an order to run a fence device, or "" if the order is
// still valid.
func (l *Node) whyObsolete(run *wire.FenceRun, device fencing.Device) string {
	switch {
	case l.Fences.HasResult(run.Op):
		// During the fencing delay, the DC lost contact with this node and ended the operation. No
		// DC would accept the device's result now, so the target would be fenced twice.
		return "the operation has ended"
	case run.Digest != "" && run.Digest != device.Digest():
		// This node and the DC have different parameters for the device. With outdated parameters, the device
		// could switch off the wrong machine and report success. The CIB versions cannot show which side is
		// outdated, because writes in a partition without quorum also raise the version.
		return l.name + " and the DC have different configurations of device " + device.ID + "; check cibd on both nodes"
	case run.Action == "on" && !l.MayUnfence() && l.unfencingNeedsQuorum(run, device):
		return "another partition might have fenced " + run.Target + "; restore quorum, " +
			"start the absent nodes or confirm that they are down, and then try again"
	}
	return cmp.Or(l.whyUnneeded(run), l.Fences.WhyRecalled(run.ID))
}

// unfencingNeedsQuorum reports whether an "on" action needs quorum. Only with quorum can this node be sure that no
// other partition has fenced the target or is fencing it. Two kinds of client request need no quorum: switching on the
// only outlet of a node, and restoring the access of a node that runs no resources.
func (l *Node) unfencingNeedsQuorum(run *wire.FenceRun, device fencing.Device) bool {
	return l.Fences.NeedsQuorum(run.Op, device) || l.restoresSharedOutlet(run) ||
		l.Fences.Reconnects(run.Op, device) && l.mayRunResources(run.Target)
}

// restoresSharedOutlet reports whether an order comes from a request to switch on a target
// that has several power outlets. Such an order is as dangerous as an unfencing. Another
// partition might be fencing the target by switching off the outlets one by one. If the first
// outlet were switched on again before the second was off, the target would never lose power.
// The "on" steps of a reboot are harmless, because they begin only after all outlets have been
// off.
func (l *Node) restoresSharedOutlet(run *wire.FenceRun) bool {
	return l.Root != nil && l.Fences.IsPowerOn(run.Op) && fencing.IsSharedOutlet(l.Root, l.Devices(l.Cfg.Name), run.Device, run.Target)
}

// mayRunResources reports whether a cluster or remote node has a resource that is active, or that was active before its
// history was erased.
func (l *Node) mayRunResources(name string) bool {
	if l.Root == nil {
		return true
	}
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall})
	if err != nil {
		return true
	}
	return slices.ContainsFunc(c.Nodes, func(n *status.Node) bool {
		return strings.EqualFold(n.Name, name) && len(n.Running)+len(n.Unprobed) > 0
	})
}

// whyMissedChange returns a reason to distrust a fencing order, or "". The order is distrusted if the fence devices or
// levels changed after the DC sent the order. This applies only if the change has been announced to this node, but is
// not in this node's CIB yet. This node then cannot tell whether the change affects the device in the order.
func (l *Node) whyMissedChange(run *wire.FenceRun) string {
	isFencing := run.ID != "" && run.Action != "on"
	if !isFencing || !l.FenceConfig.ChangedAfter(cib.Version{AdminEpoch: run.AdminEpoch, Epoch: run.Epoch}) {
		return ""
	}
	return "the fence device configuration has changed, but " + l.name + " has not received the change; " +
		"check cibd on that node"
}

// A deferredRun is an unfencing order that waits until this node's configuration is as new as
// the DC's. If the device ran with outdated parameters, it could grant access to the wrong
// disk. The target would then count as unfenced although it lacks access to the right disk.
type deferredRun struct {
	from  messaging.MemberID
	run   wire.FenceRun
	since time.Duration
}

const maxDeferredRuns = 256

// deferUntilConfigured queues an unfencing order if it needs a newer CIB than this node has.
// It reports whether the order must wait. If the newer CIB never arrives, the order times out
// on the DC.
//
// The "on" action that completes a reboot is not queued, because that would delay recovery. That action is checked in
// the same way as an "off" action: the node refuses the order if the order's digest shows that the device has changed.
func (l *Node) deferUntilConfigured(from messaging.MemberID, f *wire.FenceRun) bool {
	if f.Action != "on" || f.To != l.Cfg.Self || l.hasConfigurationOf(f) || f.Digest != "" && l.Fences.IsReboot(f.Op) {
		return false
	}
	if len(l.early) < maxDeferredRuns {
		l.early = append(l.early, deferredRun{from, *f, l.Now.Mono})
	}
	return true
}

// hasConfigurationOf reports whether this node's configuration is at least as new as the DC's configuration was
// when the DC sent the fencing order f.
func (l *Node) hasConfigurationOf(f *wire.FenceRun) bool {
	return cmp.Or(cmp.Compare(l.Version.AdminEpoch, f.AdminEpoch), cmp.Compare(l.Version.Epoch, f.Epoch)) >= 0
}

func (l *Node) runDeferred() {
	held := l.early
	l.early = nil
	for _, e := range held {
		e.run.Timeout -= l.Now.Mono - e.since
		if e.run.Timeout > 0 && !l.fenced {
			l.OnFenceRun(e.from, &e.run)
		}
	}
}

// FenceRan sends the result of running a device to the group.
func (l *Node) FenceRan(id, op string, err error) {
	ran, a := &wire.FenceRan{ID: id, Op: op}, l.running[id].action
	delete(l.running, id)
	l.endRegistration(id, err)
	if err == nil && a.Device.Unfences {
		ran.CutOff = a.Run.Target
	}
	isEdited := func(d fencing.Device) bool { return d.ID == a.Device.ID && d.Digest() != a.Device.Digest() }
	if err == nil && l.Root != nil && slices.ContainsFunc(l.Devices(l.Cfg.Name), isEdited) {
		// The device was reconfigured while its agent ran, possibly to correct a wrong outlet number. The agent might
		// therefore have switched off the wrong machine. Report a failure, because a later DC cannot tell which
		// parameters the agent used.
		err = errors.New("device " + a.Device.ID + " was changed while its agent ran")
	}
	if why := l.whyMissedChange(&a.Run); err == nil && why != "" {
		err = errors.New(why)
	}
	ran.OK = err == nil
	if err != nil {
		ran.Why, ran.Cause = err.Error(), string(fencing.CauseOf(err))
	}
	l.Fences.EndOwn(id, ran.OK)
	l.Send(&wire.Message{FenceRan: ran})
	if l.inquiry.HasSilence() {
		l.updateInquiry() // The device is free again.
	}
}

// FencedLimit is how long a node that has learned of its own fencing may take to stop its resources. The other
// nodes wait that long.
const FencedLimit = 30 * time.Second

// OnFenced handles a fencing result. A node that learns of its own fencing stops all resources and stays out of
// the cluster, or resets the machine if fence-reaction says so.
func (l *Node) OnFenced(e fencing.Event) {
	l.onRemoteFenced(e)
	l.noteAccessChange(e)
	reaction := fencing.React(e, l.Cfg.Name, l.Options.Text("fence-reaction"))
	if reaction == fencing.GoOn || l.fenced || l.leaving {
		return
	}
	l.Log(step.Error, "this node was allegedly just fenced", "by", e.Delegate, "for", e.Client)
	l.fenced, l.alone = true, true
	switch {
	case reaction == fencing.Panic:
		l.reset()
	case l.Root == nil || !l.ready:
		l.resetAfterFencing("the state of this node's resources is unknown")
	case l.hasStrays():
		l.resetAfterFencing(straysWhy)
	default:
		l.Emit(step.SetTimer{Name: timerFenced, At: l.Now.Mono + FencedLimit})
		l.stopAll()
	}
}

const straysWhy = "the cluster stack was restarted while resources kept running, and those resources have not been probed yet"

// OnListedAsCutOff handles a peer's report that this node was cut off from its disks. It
// normally calls [Node.OnCutOff], which may reset the machine.
//
// There is one exception. If this node has itself told the cluster that a fence device answered "off" to its status
// query, the peer is only repeating that answer, and the report is ignored. That answer does not prove that the node
// was fenced, because an administrator might have cleared the disk reservations. Instead of a reset, the DC then probes
// the node's resources, and does not unfence the node while they are active.
func (l *Node) OnListedAsCutOff() {
	if !l.access.isNews {
		l.OnCutOff()
	}
}

// OnCutOff is called when this node learns that a fence device revoked its disk access while it was out of the cluster.
// It resets the machine if resources from before the fencing are still running. Without the reset, those resources
// could write to the disks again, because the cluster unfences a node before it probes the node's resources.
func (l *Node) OnCutOff() {
	if l.hasStrays() && l.usesUnfencing() {
		l.resetAfterFencing(straysWhy)
	}
}

// usesUnfencing reports whether the configuration enables unfencing. If unfencing is disabled, the caller must ignore
// any record that this node was fenced from its storage. Only an unfencing clears such a record. If the caller honored
// the record, the node would count as cut off forever, even after a reboot.
func (l *Node) usesUnfencing() bool {
	if slices.ContainsFunc(l.Devices(""), func(d fencing.Device) bool { return d.Unfences }) {
		return true
	}
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall, LocationOnly: true})
	return err != nil || c.EnableUnfencing
}
