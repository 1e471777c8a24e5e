// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/devices"
	"github.com/quorate/quorate/crmd/guard"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/messaging"
)

// A Node is the part of the controller that runs on every node, whether or not it is the DC.
type Node struct {
	*machine

	guard   *guard.Guard
	devices *devices.Devices

	remotes  map[string]*remote // remote nodes whose connections run here, by name
	granted  []grantedOrder
	arrivals arrivals
	tickets  []string // the tickets that are granted and not in standby

	awaitedSeals map[roll.Machine]bool // the seals that were awaited at the last check
	sealsDueAt   time.Duration

	cibCheck       cibCheck
	outdatedNotice view.Notice

	// The state of the join.
	joined    int  // the ID of the join in which the DC accepted this node, or 0
	ackedBy   int  // the ID of an accepted join that this node has yet to confirm, or 0
	toWrite   bool // this node must write its history before it confirms
	writesFor int  // the ID of the join for which the history is being written, or 0
	// startStandby is the value of the attribute "standby" that this node requests when it joins, or "".
	startStandby string

	// The state of a shutdown, and of stops without a DC.
	shutdown                []step.Token  // API calls that wait for this node to leave
	drainSince              time.Duration // when the first shutdown request arrived
	drainBusy               time.Duration // the last time during the shutdown at which resources were active
	drainTold               time.Duration // when the node last logged what the shutdown waits for
	alone                   bool          // this node stops its resources without a DC
	stoppingAfterQuorumLoss bool          // this node stops its resources after losing quorum, in parallel with the DC
	withdrawing             bool          // this node stops its resources because its CIB daemon is unusable
	departure               *departure    // set while an orderly exit waits for the guard
	dcWait                  dcWait
	selfStop                selfStop
	exemptions              map[string]exemption // the resources that keep running during stops without a DC, and why
}

// New returns a Node with an empty history.
func New(c *view.Cluster, g *guard.Guard, d *devices.Devices) *Node {
	l := &Node{machine: newMachine(c, c.Self(), c.UUID(), c.Cfg.Name), guard: g, devices: d, remotes: map[string]*remote{}}
	l.startStandby = c.Cfg.StartStandby
	l.mayWriteHistory = l.Joined // until the node has joined, the join confirmation carries the history

	l.deferResult = l.deferConnectionResult
	l.afterRecord = func(res lrmd.Result) {
		l.eraseAttrsOfDrained(res)
		l.continueSelfStop(res)
	}
	return l
}

// LRMSnapshot handles the executor's snapshot, which arrives whenever the controller subscribes to the executor's
// results.
func (l *Node) LRMSnapshot(snap lrmd.Snapshot) {
	first := !l.ready
	l.Roll.Reseal(l.id)
	l.onSnapshot(snap)
	for _, r := range l.history.Resources() {
		l.ensureAttached(r.ID)
	}
	if first {
		l.cancelAdoptedStarts(l.machine)
	} else {
		l.guard.ExecutorRestarted()
	}
	if first && l.isShuttingDown() {
		l.beginShutdown(true)
	}
}

// Answered handles an executor's answer to a request.
func (l *Node) Answered(t step.Token, callID int, err error) {
	l.onAnswer(t, callID, err)
	for _, r := range l.remotes { // at most one remote node is waiting for this token
		r.onAnswer(t, callID, err)
	}
}

// WriteDone handles the answer to a CIB write. After a failed write, the node compares its history with the CIB.
// Without the comparison, an operation result from the failed write would never reach the CIB, because the
// executor reports a result only when the result changes.
func (l *Node) WriteDone(t step.Token, v cib.Version, err error) {
	if t != 0 && t == l.cibCheck.token {
		l.onCIBChecked(v, err)
		return
	}
	then, ours := l.writes[t]
	delete(l.writes, t)
	if ours && err != nil && !view.NoSuch(err) {
		l.Log(step.Error, "cannot write this node's state; the CIB will be checked and corrected", "error", err.Error())
		l.Emit(step.SetTimer{Name: timerCompare, At: l.Now.Mono + compareAfter})
	}
	if then != nil {
		then(v, err)
	}
}

// CIBReplaced schedules a comparison of this node's history with the new CIB, because the new CIB
// may lack this node's latest writes. The node cannot wait for the DC to request a comparison,
// because the DC does so only if the DC's own CIB was replaced.
func (l *Node) CIBReplaced() {
	l.cibCheck.ring = messaging.RingID{} // check the new CIB too
	l.Emit(step.SetTimer{Name: timerCompare, At: l.Now.Mono + compareAfter})
}

// Configured handles a possible change of the configuration.
func (l *Node) Configured() {
	l.sendUnitsToAll()
	l.restoreNodeEntries()
}

// Ready reports whether the executor has sent its first snapshot and its holds.
func (l *Node) Ready() bool { return l.ready && l.Roll.IsSealed() }

// Joined reports whether the DC has accepted this node.
func (l *Node) Joined() bool { return l.joined > 0 }

// obeys reports whether this node accepts the orders of a member.
func (l *Node) obeys(from messaging.MemberID) bool {
	return from == l.DC && l.Joined() && !l.leaving && !l.alone
}

// Left reports whether this node has begun to leave the controller group.
func (l *Node) Left() bool { return l.leaving }

// Leaving reports whether this node is leaving, or is stopping its resources without a DC. In both
// cases the node no longer takes part in decisions.
func (l *Node) Leaving() bool { return l.leaving || l.alone }

// Timer handles the expiry of one of the node's timers.
func (l *Node) Timer(name string) {
	switch name {
	case timerAlone:
		if l.alone && !l.leaving {
			l.stopNext()
		} else {
			l.shutDownAlone()
		}
	case timerFenced:
		l.resetAfterFencing("the resources did not stop in time")
	case timerPins:
		l.arrivals.isDue = true
	case timerCutOff:
		l.onMessagingTimeout()
	case timerDrain:
		l.drainTick()
	case timerAnnounce:
		l.announceNotJoined()

	case timerCompare:
		l.pushHistory()

		l.compareRemotes()
	default:
		l.onMachineTimer(name)
	}
}

// The names of the node's timers.
const (
	timerAlone    = "alone"
	timerCutOff   = "cut off"
	timerFenced   = "fenced"
	timerDrain    = "drain"
	timerAnnounce = "announce"
	timerCompare  = "compare"
)

// History returns this node's operation history.
func (l *Node) History() *history.Node { return l.history }
