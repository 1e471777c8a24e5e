// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// A Controller performs the duties of the DC, from the call of [New] until the call of [Controller.Release]. It
// passes each event to the components whose state the event affects.
type Controller struct {
	*view.Cluster

	joins       *joins
	transitions *transitions
	fencer      *fencer
	states      *nodeStates
	writer      *writer
	claims      *claims
	obstacles   *obstacles
	warnings    *warnings

	published *wire.DCState // the state that was last sent to the members

	recordedOutages map[string]string // the daemons that [Controller.OnOutage] last recorded as unusable, by node name
}

// newController creates the parts of a controller and connects them.
func newController(c *view.Cluster) *Controller {
	w, s, t, u := newWriter(c), newNodeStates(c), newTransitions(c), &unpacked{view: c}
	d := &Controller{Cluster: c, writer: w, states: s, transitions: t, warnings: &warnings{Cluster: c}, recordedOutages: map[string]string{}}
	d.joins = newJoins(c, func() { d.published = nil })
	d.fencer = &fencer{Cluster: c, joins: d.joins, states: s, transitions: t, writer: w, unfenceIDs: map[string]string{}}
	d.claims = &claims{Cluster: c, states: s, transitions: t, unpacked: u, refused: map[claimKey]*refusal{}}
	d.obstacles = &obstacles{Cluster: c, claims: d.claims, fencer: d.fencer, states: s}
	d.joins.states, d.joins.transitions, d.joins.writer = s, t, w
	s.joins, s.transitions, s.writer = d.joins, t, w
	t.claims, t.fencer, t.joins, t.states, t.warnings, t.writer = d.claims, d.fencer, d.joins, s, d.warnings, w
	t.unpacked, t.reprobes = u, &reprobes{Cluster: c, unpacked: u, writer: w}
	return d
}

// New returns a Controller that takes on the DC role. Call it when this node has just been elected.
func New(c *view.Cluster) *Controller {
	d := newController(c)
	d.states.awaitStartingControllers()
	d.states.markDirty()
	d.Input(fsa.InElectionDC, "won the election")
	d.Log(step.Info, "this node is the dc now", "node", d.Cfg.Name)
	d.states.writeIdentity()
	d.states.syncQuorum()
	d.states.syncNodeStates()

	for _, n := range d.Peers.All() {
		if n.IsAway {
			d.states.startExpiry(n)
		}
	}
	d.warnings.checkSettings()
	d.transitions.schedule("DC takeover")
	d.joins.offerNewcomers()
	return d
}

// Release resigns the DC role. No new action starts, and the next DC plans from the CIB.
func (d *Controller) Release(cause string) {
	d.Input(fsa.InReleaseDC, cause)
	d.transitions.haltTransition(cause)
	d.Input(fsa.InReleaseSuccess, cause)
}

// Proceed does any pending work that no longer has to wait, such as starting a scheduler run. Call it after every
// event.
func (d *Controller) Proceed() {
	d.joins.storeStartStates()
	d.writer.expireVersionWait()
	d.transitions.markGuestsDown()
	d.states.verifyCIB()
	d.transitions.followCIBCheck()
	d.obstacles.proceed()
	d.fencer.proceed()
	d.claims.proceed()
	d.transitions.maybeRunScheduler()
	d.publishState()
	d.transitions.setHoldTimer()
}

// ProceedWithFencing is the part of [Controller.Proceed] that a departing DC still does, because clients wait for it.
func (d *Controller) ProceedWithFencing() { d.fencer.proceed() }

// The names of the DC's timers.
const (
	timerRound      = "dc round" // the members have had time to report
	timerJoin       = "join"
	timerOffer      = "offer"
	timerHold       = "hold" // a delayed scheduler run may begin
	timerRecheck    = "recheck"
	timerFence      = "fence"
	timerRefence    = "refence"
	timerAttributes = "attributes"
	timerRewrite    = "rewrite"
	timerCompute    = "compute"
	timerMissing    = "missing"
	timerClaims     = "claims"
	timerHolders    = "holders"
)

// Timer handles the expiry of one of the DC's timers.
func (d *Controller) Timer(name string) {
	switch name {
	case timerRound:
		d.states.markDirty()
	case timerJoin:
		d.joins.onJoinTimeout()
	case timerOffer:
		d.joins.retryJoins()
	case timerRecheck:
		d.transitions.recheck()

	case timerRefence:
		d.fencer.onRetryTimer()
	case timerCompute:
		d.transitions.onSchedulerTimeout()
	case timerMissing:
		d.states.onMissingTimeout()

	case timerRewrite:
		d.states.retryWrites()
	case timerAttributes:
		d.states.expireAttributes()

	}
}

// Idle reports whether this DC has nothing left to do. The result is false while the DC receives no CIB updates,
// because the DC cannot know whether the missing updates require any work.
func (d *Controller) Idle() bool {
	return d.State == fsa.Idle && d.transitions.isIdle() && !d.writer.isWriting() && !d.Stale
}

// Transition returns the number of the last transition.
func (d *Controller) Transition() int { return d.transitions.lastID() }

// publishState notifies the members when the DC becomes busy or idle.
func (d *Controller) publishState() {
	if now := (wire.DCState{Idle: d.Idle(), Transition: d.transitions.lastID(), Epoch: d.Epoch()}); d.published == nil || *d.published != now {
		d.published = &now
		d.Send(&wire.Message{DCState: &now})
	}
}

// Phase returns how far a member has come in its join.
func (d *Controller) Phase(m messaging.MemberID) join.Phase { return d.joins.phase(m) }

// Waits returns the reason why the next scheduler run is blocked. It returns "" if no run
// is requested or the run is not blocked.
func (d *Controller) Waits() string {
	if !d.transitions.isPending() {
		return ""
	}
	return d.transitions.blockedBy()
}
