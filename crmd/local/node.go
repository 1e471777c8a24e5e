// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"cmp"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/internal/diskkeys"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/messaging"
)

// A Node is the part of the controller that runs on every node, whether or not it is the DC.
type Node struct {
	*machine
	strays  []string           // resources that may be active although the snapshot had no result for them
	remotes map[string]*remote // remote nodes whose connections run here, by name

	handovers map[string]handover       // idle remote nodes whose connections are migrating away, by name
	released  map[string]releasedRemote // remote nodes that this node has disconnected, by name

	untrackedTimerSet bool // see [Node.dropUntrackedSoon]

	early    []deferredRun
	delayed  []delayedRun
	running  map[string]delayedRun // the running fence agents that power off a node or revoke its access, by run ID
	access   accessCheck
	keys     diskKeys
	prover   deviceChecker
	inquiry  silenceInquiry
	watchdog watchdog
	lease    lease
	mailbox  sbdState
	records  selfFencing

	unmanaged   unmanagedState
	firstProbes firstProbes
	tickets     []string // the tickets that are granted and not in standby

	cibCheck       cibCheck
	showOutdatedAt time.Duration // when the node may next update its attribute for an outdated CIB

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
	departure               *departure    // set while a clean exit waits for the self-fencing records to be retracted
	dcWait                  dcWait
	selfStop                selfStop
	exemptions              map[string]exemption // the resources that keep running during stops without a DC, and why
	management              *wire.Management     // the DC's latest report during an outage of the CIB daemon, or nil
	fenced                  bool                 // this node has heard of its own fencing, and stops everything
}

// New returns a Node with an empty history.
func New(c *view.Cluster) *Node {
	l := &Node{machine: newMachine(c, c.UUID(), c.Cfg.Name), remotes: map[string]*remote{}, running: map[string]delayedRun{}}
	l.handovers, l.released = map[string]handover{}, map[string]releasedRemote{}
	l.startStandby = c.Cfg.StartStandby
	l.keys.pending = map[string]diskkeys.Use{}
	l.unmanaged.unseen = map[string]bool{}
	l.records = selfFencing{reliedOn: map[method]bool{}, hasRetracted: map[method]bool{}, writes: map[recordKey]*recordWrite{}}
	// If the previous controller left the watchdog armed, assume that the other nodes still rely on the watchdog.
	// This node's CIB might show the self-fencing record as retracted, but the other nodes might not have seen
	// that change.
	l.records.reliedOn[byWatchdog] = c.Cfg.Lease != step.Lease{}
	l.lease, l.watchdog.leftArmed = inheritLease(c.Cfg.Lease), c.Cfg.Lease.Timeout
	l.access.inDoubt = true      // The node may have been cut off before this controller started.
	l.mayWriteHistory = l.Joined // until the node has joined, the join confirmation carries the history
	l.mayLackDisks = func(rsc string) bool { return l.whyNoAccess(rsc) != "" }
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
	l.strays = snap.Strays
	l.onSnapshot(snap)
	l.dropUntrackedSoon()
	for _, r := range l.history.Resources() {
		l.ensureAttached(r.ID)
	}
	if first {
		l.cancelAdoptedStarts(l.machine)
	} else {
		l.recheckSBD()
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
	l.dropUntrackedSoon() // The write may have erased the history of a resource.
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
	l.keys.configured = nil
	l.runDeferred()
	l.scheduleDeviceChecks()
	l.configureEvidence()
	l.configureSBD()
	l.sendUnitsToAll()
	l.noteMigratableResources()
	l.noteUnmanagedSettings()
	l.noteNewResources()
	l.restoreNodeEntries()
	l.dropUntrackedSoon()
	l.watchdog.exempt = !l.usesWatchdogFencing(l.name)
	if w := &l.watchdog; !w.timerSet {
		// Take over the watchdog if the previous controller was killed while the watchdog was armed. Normally the
		// watchdog timeout comes from the lease that the previous controller stored. If that controller failed to
		// store the lease, use the timeout in the CIB instead. The timeout in the CIB could date
		// from before a reboot, so that timeout is discarded if the first attempt to feed the watchdog fails.
		w.armed, w.leftArmed = cmp.Or(w.leftArmed, fencing.Armed(l.NodeState(l.uuid))), 0
		w.fedAt = l.Now.Mono - w.armed - maxResetDelay
		w.inherited = w.armed > 0
		l.watchdogTick()
	}
	l.SyncRecords()
}

// Ready reports whether the executor has sent its first snapshot.
func (l *Node) Ready() bool { return l.ready }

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

// Fenced reports whether this node has heard of its own fencing.
func (l *Node) Fenced() bool { return l.fenced }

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
	case timerFenceDelay:
		l.runDelayed()
	case timerProve:
		l.startDeviceChecks()
	case timerInquiry:
		l.updateInquiry()
	case timerWatchdog:
		l.watchdogTick()
	case timerRecords:
		l.records.timerSet = false
		l.SyncRecords()
	case timerCIBCheck, timerAccess, timerKeys: // These checks run in [Node.Proceed].
	case timerLateAgent:
		l.access.isRepeatDue = true
	case timerVouch:
		l.vouchTick()
	case timerCutOff:
		l.onMessagingTimeout()
	case timerDrain:
		l.drainTick()
	case timerAnnounce:
		l.announceNotJoined()
	case timerUntracked:
		l.untrackedTimerSet = false
		l.dropUntracked()
	case timerCompare:
		l.pushHistory()
		l.restoreReleased()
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
