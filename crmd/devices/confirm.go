// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package devices

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/guard"
	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// A device's success is not yet the end of a job. The target may still be a member, because the ring is slow to notice its
// loss, because it has only lost its disks, or because the device has switched off the wrong machine. A target that hears of
// the success stops its resources and leaves. The job ends when the roll call shows that the target holds nothing, or when a
// new controller of the target speaks for it.

// FencedLimit is how long a node that has heard of its own fencing may take to stop its resources.
const FencedLimit = 30 * time.Second

// A confirmation follows the target of a job from the moment that the devices begin.
type confirmation struct {
	entry   *roll.Job
	beganAt time.Duration
	actedAt time.Duration
	// stay is the ring in which the target had entered when the devices began, or 0 if it was absent. returnedIn is the first
	// ring in which it has entered since.
	stay, returnedIn uint64
	hasLeftRing      bool
	wasAbsent        bool // a ring has formed without the target, which a mere restart of its messaging daemon does not cause
	// absence is since when this node has had quorum without the target's controller, and absenceRing is the ring of that time.
	absence     peer.Mark
	absenceRing messaging.RingID
	// asked is the target's new controller that has been asked for a sign of life, and hasAnswered is set once it has given one.
	asked       messaging.MemberID
	hasAnswered bool

	isOver bool // the result has been announced, and the job only waits for its Down to be accepted
}

// begin must precede the first device of a fencing.
func (r *Runner) begin(j *job) {
	j.entry, j.beganAt = r.Roll.BeginJob(r.MachineNamed(j.Job.Target)), r.Now.Mono
	if n := r.Peers.ByName(j.Job.Target); n != nil {
		j.stay, j.Process = n.JoinedRing, n.Process
	}
	r.observeTarget(j)
}

func (r *Runner) observeTarget(j *job) {
	n := r.Peers.ByName(j.Job.Target)
	if j.entry == nil || n == nil {
		return
	}
	if n.Ring && n.JoinedRing != j.stay {
		j.returnedIn = cmp.Or(j.returnedIn, n.JoinedRing)
	}
	// A machine that was switched off leaves the ring in time. One that leaves later may have survived, and have been cut off.
	isInTime := j.Phase < fencing.Acted || r.Now.Mono < j.actedAt+r.LossDetectionLimit()
	j.wasAbsent = j.wasAbsent || !n.Ring
	j.hasLeftRing = j.hasLeftRing || isInTime && (!n.Ring || n.JoinedRing != j.stay)
	// The wait begins again in a new ring unless a majority has stayed, because the target may have had quorum in between.
	hasStayed := func(id messaging.NodeID) bool {
		o := r.Peers.Get(id)
		return o.Ring && o.JoinedRing <= j.absenceRing.Seq
	}
	switch {
	case !r.IsConnected() || !r.Quorum.Quorate || n.Member != (messaging.MemberID{}):
		j.absence = peer.Mark{}
	case !r.HasCurrentQuorum():
	case !j.absence.Set || j.absenceRing != r.Quorum.Ring && !r.ExcludesOthers(hasStayed):
		j.absence, j.absenceRing = peer.MarkAt(r.Now.Mono), r.Quorum.Ring
	}
}

// hasOutlasted reports whether the target's controller has provably been absent from a ring with quorum for the given time.
func (r *Runner) hasOutlasted(j *job, wait time.Duration) bool {
	return j.absence.Set && !r.isBefore(j.absence.At+wait) && r.guard.ProveQuorum(j.absence.At+wait)
}

// confirm ends a job whose devices have succeeded, once its outcome is known.
func (r *Runner) confirm(j *job) {
	n, target := r.Peers.ByName(j.Job.Target), r.MachineNamed(j.Job.Target)
	isMember := n != nil && n.Member != (messaging.MemberID{})
	switch {
	case j.isOver:
	case !r.IsConnected():
		return
	case j.Job.Action == "on", target == "":
		r.succeed(j, nil)
	case n != nil && j.returnedIn > 0 && !n.Ring && !j.MayCutOff && !j.fencesItself():
		// The target has come and gone, and the device may have acted before or after that. The DC fences it again.
		r.succeed(j, n)
		r.end(j)
		return
	case n == nil, !isMember && r.isHarmless(j, n):
		r.Roll.Succeed(j.entry)
		r.succeed(j, n)
	case isMember && (j.hasLeftRing || j.MayCutOff) && r.hasComeBack(j, n):
		r.succeed(j, n)
	default:
		r.awaitDeadline(j)
		return
	}
	// An untrusted node forgets an accepted Down with the round, so the job may have to repeat it.
	if j.entry == nil || target == "" || j.entry.IsStale() || isMember || r.Roll.IsDown(target) && r.Roll.IsOpen() {
		r.end(j)
	}
}

// isHarmless reports whether a target without a controller can no longer run anything or be trusted.
func (r *Runner) isHarmless(j *job, n *peer.Node) bool {
	hasStopped := n.HasExited && r.Roll.IsDown(view.Machine(n))
	if j.MayCutOff {
		lease := max(guard.LeaseLength(r.Timeouts), r.Terms.Of(strings.ToLower(n.Name)).Lease)
		return hasStopped || r.MayHaveRivals() || r.hasOutlasted(j, lease)
	}
	if wait := r.pillWait(j, n); wait > 0 && !hasStopped && !r.hasOutlasted(j, wait) {
		return false
	}
	// A client needs the machine to be gone, because it may depend on programs that the cluster does not control.
	mayHaveRebooted := j.wasAbsent && j.Job.Action != "off"
	return j.hasLeftRing && (!n.Ring || mayHaveRebooted) || j.Job.IsPlanned() && (hasStopped || j.fencesItself())
}

// hasComeBack reports whether the target has a new controller that has given a sign of life since the devices answered. One
// that started before they acted is about to vanish, and the node would then be fenced again at each boot.
func (r *Runner) hasComeBack(j *job, n *peer.Node) bool {
	if r.Roll.IsPresent(view.Machine(n)) && n.Process != j.Process && j.asked != n.Member {
		j.asked, j.hasAnswered = n.Member, false
		r.Send(&wire.Message{Ask: &wire.Ask{ID: j.Job.ID, To: n.ID}})
	}
	return j.hasAnswered && n.Process != j.Process
}

// OnAnswer handles a controller's sign of life.
func (r *Runner) OnAnswer(from messaging.MemberID, a *wire.Answer) {
	for _, j := range r.jobs {
		j.hasAnswered = j.hasAnswered || a.ID == j.Job.ID && from == j.asked
	}
}

// awaitDeadline fails a job whose target has had enough time to go away.
func (r *Runner) awaitDeadline(j *job) {
	limit := r.LossDetectionLimit()
	if j.Job.IsPlanned() || j.MayCutOff {
		limit += FencedLimit
	}
	n := r.Peers.ByName(j.Job.Target)
	switch wait := r.pillWait(j, n); {
	case r.isBefore(j.actedAt + limit + wait):
	case wait > 0 && !n.Ring:
		r.fail(j, fmt.Errorf("%s has not kept quorum since it sent the poison pill, so %s may be running without its SBD disks; "+
			"restore quorum, or switch that node off and run stonith_admin --confirm", r.Cfg.Name, n.Name))
	default:
		r.fail(j, fmt.Errorf("device %s reported success, but the node is still in the ring; check the device, or switch the machine off by hand",
			j.decisiveDevice()))
	}
}

// succeed announces the success of a job's operation.
func (r *Runner) succeed(j *job, n *peer.Node) {
	e := j.Job.Event(fencing.StateSuccess)
	e.Device, e.Delegate, e.Completed = j.decisiveDevice(), r.Cfg.Name, r.Now.Wall
	switch {
	case n == nil:
	case j.HasCutOff, j.hasLeftRing && j.returnedIn == 0 && !(j.fencesItself() && n.Ring):
		e.Covers = r.Quorum.Ring.Seq
	case j.returnedIn > 0:
		e.Covers = j.returnedIn - 1
	case j.fencesItself() && j.stay > 0 && n.IsAway && !n.HasExited:
		e.Covers = j.stay - 1 // The node was lost, and had returned without a controller.
	}
	j.isOver = true
	r.Send(&wire.Message{FenceEvent: &e})
}

// decisiveDevice returns the first device of a job's level that is not a heuristic.
func (j *job) decisiveDevice() string {
	return j.level[max(slices.IndexFunc(j.level, func(d fencing.Device) bool { return !d.IsHeuristic() }), 0)].ID
}

// Confirm handles an administrator's word that a node is down, and returns the ID of its entry in the history.
func (r *Runner) Confirm(name string) (id string) {
	target := r.MachineNamed(name)
	e := fencing.Event{
		ID: r.Cfg.NewID(), Target: name, Action: "off", Device: "manual_ack", Client: "stonith_admin", Origin: r.Cfg.Name,
		Delegate: "a human", State: fencing.StateSuccess, Completed: r.Now.Wall, Covers: r.Quorum.Ring.Seq,
	}
	if n := r.Peers.ByName(name); n != nil && n.Online() || r.IsRemoteConnected(name) {
		e.State, e.Why = fencing.StateFailed, "the node is not down: it is a member of the cluster"
	} else if target != "" {
		j := &job{Job: fencing.Job{ID: e.ID, Target: name}, Phase: fencing.Acted, entry: r.Roll.BeginJob(target), isOver: true}
		r.jobs = append(r.jobs, j)
		if j.entry.IsStale() {
			e.State, e.Why = fencing.StateFailed, "this partition cannot record that yet: restore quorum, "+
				"confirm the absent cluster nodes before any remote node, and repeat the command"
		} else {
			r.Log(step.Warn, "an administrator has confirmed that a node is down", "target", name)
			r.Roll.Succeed(j.entry)
		}
	}
	r.Send(&wire.Message{FenceEvent: &e})
	return e.ID
}
