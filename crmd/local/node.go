// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/lrmd"
)

// A Node is this node's half of the controller.
type Node struct {
	*machine
	strays  []string           // as the executor told them
	remotes map[string]*remote // whose connections run here, by name

	early    []earlyRun
	delayed  []delayedRun
	cutting  map[string]string // targets that devices are cutting off, by run
	prover   prover
	watchdog watchdog
	lease    lease
	mailbox  mailbox

	// Joining.
	joined    int  // the join id under which the DC accepted this node, 0 for none
	ackedBy   int  // an accepted join whose confirmation waits for the executor
	toWrite   bool // before it, this node's history is to be written
	writesFor int  // the join for which that is under way

	// Shutting down.
	shutdown    []step.Token  // calls that wait for this node to have left
	drainSince  time.Duration // of the first of them
	drainTold   time.Duration // when the log was told last what is waited for
	alone       bool          // this node stops its resources without a DC
	shedding    bool          // it does so because quorum is lost, beside the DC
	withdrawing bool          // it does so because its CIB daemon is unusable
	selfStop    selfStop
	stays       map[string]stay // what is left running then, by resource
	fenced      bool            // this node has heard of its own fencing, and stops everything
}

// New makes the half of a node on which nothing is known to run.
func New(c *view.Cluster) *Node {
	l := &Node{machine: newMachine(c, c.UUID(), c.Cfg.Name), remotes: map[string]*remote{}, cutting: map[string]string{}}
	l.speaks = l.Joined // else the confirmation of the join brings the history
	l.holdsBack, l.afterRecord = l.awaitsRemote, l.stoppedAlone
	return l
}

// LRMSnapshot takes in what the executor knows: at the start, and whenever the
// watch of it began again.
func (l *Node) LRMSnapshot(snap lrmd.Snapshot) {
	first := !l.ready
	l.strays = snap.Strays
	l.takeSnapshot(snap)
	for _, r := range l.history.Resources() {
		l.reach(r.ID)
	}
	if first && l.draining() {
		l.drain(true)
	}
}

// Answered takes in an executor's answer to what it was asked.
func (l *Node) Answered(t step.Token, callID int, err error) {
	l.answered(t, callID, err)
	for _, r := range l.remotes { // one at most knows the token
		r.answered(t, callID, err)
	}
}

// WriteDone answers a write of this half. What was refused, or may not be in
// effect, is compared later: the executor reports changes only, so that nobody
// would hear of a lost result again.
func (l *Node) WriteDone(t step.Token, v cib.Version, err error) {
	then, ours := l.writes[t]
	delete(l.writes, t)
	if ours && err != nil && !view.NoSuch(err) {
		l.Log(step.Error, "this node's own state may not be in the cib: it will be compared", "error", err.Error())
		l.Emit(step.SetTimer{Name: timerCompare, At: l.Now.Mono + compareAfter})
	}
	if then != nil {
		then(v, err)
	}
}

// CIBReplaced has this node's history compared with the new CIB, which may lack its latest writes.
// The DC asks for that only if its own copy was replaced too.
func (l *Node) CIBReplaced() {
	l.Emit(step.SetTimer{Name: timerCompare, At: l.Now.Mono + compareAfter})
}

// Configured takes in that the configuration may be another one.
func (l *Node) Configured() {
	l.runEarly()
	l.proveLater()
	l.mailboxConfigured()
	l.watchdog.exempt = !l.fencedByWatchdog(l.name)
	if w := &l.watchdog; !w.ticks {
		// A controller that was killed may have left the watchdog armed. The record may also be
		// of an earlier boot, so it is not trusted if the first attempt to feed fails.
		w.armed = fencing.Armed(l.NodeState(l.uuid))
		w.fedAt = l.Now.Mono - w.armed
		w.inherited = w.armed > 0 && l.joined == 0
		l.watchdogTick()
	}
}

// Ready reports whether the executor has told what it knows.
func (l *Node) Ready() bool { return l.ready }

// Joined reports whether the DC has accepted this node.
func (l *Node) Joined() bool { return l.joined > 0 }

// Left reports whether this node is on its way out of the group.
func (l *Node) Left() bool { return l.leaving }

// Leaving reports whether this node takes no part in decisions any more: it
// leaves, or stops its resources by itself.
func (l *Node) Leaving() bool { return l.leaving || l.alone }

// Fenced reports whether this node has heard of its own fencing.
func (l *Node) Fenced() bool { return l.fenced }

// Timer handles a timer of this half.
func (l *Node) Timer(name string) {
	switch name {
	case timerAlone:
		if l.alone && !l.leaving {
			l.stopNext()
		} else {
			l.shutDownAlone()
		}
	case timerFenced:
		l.outlive("it takes too long")
	case timerFenceDelay:
		l.runDelayed()
	case timerProve:
		l.prove()
	case timerWatchdog:
		l.watchdogTick()
	case timerVouch:
		l.vouchTick()
	case timerCutOff:
		l.cutOff()
	case timerDrain:
		l.drainTick()
	case timerAnnounce:
		l.announce()
	case timerCompare:
		l.pushHistory()
		l.compareRemotes()
	default:
		l.remoteTimer(name)
	}
}

// The names of this half's timers.
const (
	timerAlone    = "alone"
	timerCutOff   = "cut off"
	timerFenced   = "fenced"
	timerDrain    = "drain"
	timerAnnounce = "announce"
	timerCompare  = "compare"
)

// History is what this node knows of its resources.
func (l *Node) History() *history.Node { return l.history }
