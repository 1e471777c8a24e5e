// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition"
)

// A Controller is the DC's half. It begins with [New] and ends with
// [Controller.Release].
type Controller struct {
	*view.Cluster

	// Members that join.
	book     *join.Round
	waived   map[messaging.MemberID]bool // they are not waited for any more
	features map[messaging.MemberID]string
	entering map[messaging.MemberID]int // join ids of those that are being written into the CIB

	// What this DC writes.
	written    map[messaging.NodeID]string // node_state attributes as last written
	writes     map[step.Token]func(cib.Version, error)
	need       cib.Version // the document must have reached it
	needSince  time.Duration
	awaited    []awaited
	expectGone map[string]int // node uuid → deletions of our own under way
	erasing    map[string]int // the same for the histories of nodes that were fenced
	lastQuorum string
	doubt      bool            // the document changed since it was verified
	removing   map[string]bool // names of nodes that left for good and that the CIB may still have

	fences *fencing.Coordinator
	// unfencings wait for the metadata of fence agents.
	unfencings []fencing.Request
	// halfFenced are the targets of operations under way that a device has cut off.
	halfFenced []string
	te         cycle
	streaks    map[string]streak  // by operation and node
	removals   map[string]removal // by transition key
	failures   map[string]int     // attributes of failures that are being written
	recheckBy  time.Time
	settled    bool            // a computation has begun, in this cluster's life
	released   bool            // this node was told to leave: nothing is decided any more
	problems   map[string]bool // settings that were warned of
	faults     map[string]bool // those of fence devices
	// reading is the document as the policy engine reads it, for the rare certificate that needs that.
	reading *status.Cluster
	readAt  cib.Version
	// devicesRead reports whether the devices of this configuration were looked at.
	devicesRead bool
	watched     func(attribute string) bool // what decisions look at, nil while it is not asked for
	told        *wire.DCState               // what the members were told last
}

// New begins the duties of the DC, which this node was just elected.
func New(c *view.Cluster) *Controller {
	d := &Controller{
		Cluster: c, book: join.New(0), waived: map[messaging.MemberID]bool{}, features: map[messaging.MemberID]string{}, entering: map[messaging.MemberID]int{},
		written: map[messaging.NodeID]string{}, expectGone: map[string]int{}, erasing: map[string]int{}, writes: map[step.Token]func(cib.Version, error){},
		fences:  c.Fences.Coordinator(c.Cfg.NewID),
		streaks: map[string]streak{}, removals: map[string]removal{}, failures: map[string]int{},
		settled: c.Settled, removing: map[string]bool{},
	}
	d.fences.Observe = d.observe
	for _, r := range d.Nodes.All() {
		r.Attributes = nodes.Attributes{}
	}
	d.Input(fsa.InElectionDC, "won the election")
	d.Log(step.Info, "this node is the dc now", "node", d.Cfg.Name)
	d.writeIdentity()
	d.SyncQuorum()
	d.SyncNodeStates()
	d.adoptFencing()
	for _, n := range d.Peers.All() {
		if d.Record(n).Away() {
			d.outdate(n)
		}
	}
	d.warnOfSettings()
	d.want("DC takeover")
	d.OfferNewcomers()
	return d
}

// Release steps down as DC: no new action starts, and the successor computes from
// the CIB.
func (d *Controller) Release(cause string) {
	d.Input(fsa.InReleaseDC, cause)
	if d.te.run != nil {
		d.Emit(step.Abort{Abort: transition.Abort{Priority: transition.Infinity, Follow: transition.FollowWait, Why: cause}})
	}
	d.Input(fsa.InReleaseSuccess, cause)
}

// Proceed does whatever an event has made possible.
func (d *Controller) Proceed() {
	d.giveUpNeed()
	d.fenceGuests()
	d.verify()
	d.maybeCompute()
	d.tellState()
	d.armTimers()
}

// The names of this half's timers.
const (
	timerJoin       = "join"
	timerOffer      = "offer"
	timerHold       = "hold" // something that holds a computation back is over
	timerRecheck    = "recheck"
	timerFence      = "fence"
	timerRefence    = "refence"
	timerAttributes = "attributes"
	timerRewrite    = "rewrite"
	timerCompute    = "compute"
	timerMissing    = "missing"
)

// Timer handles a timer of this half.
func (d *Controller) Timer(name string) {
	switch name {
	case timerJoin:
		d.joinTimedOut()
	case timerOffer:
		d.offerAgain()
	case timerRecheck:
		if d.te.run == nil {
			d.want("cluster recheck interval passed")
		}
	case timerRefence:
		d.want("fencing is to be tried again")
	case timerCompute:
		d.computeTimedOut()
	case timerMissing:
		d.stillMissing()
	case timerRewrite:
		d.rewrite()
	case timerAttributes:
		d.attributesOver()
	case timerFence:
		d.fenceOut(d.fences.Tick(d.Now.Mono, d.Now.Wall, d.runners()))
	}
}

// ControllerLost handles a node of the ring whose controller did not come back.
func (d *Controller) ControllerLost(n *peer.Node) {
	d.Log(step.Warn, "the controller of a node did not come back", "node", n.Name)
	d.void("controller of " + n.Name + " lost")
}

// CrashLoopChanged handles the beginning or the end of a crash loop of a node's controller.
func (d *Controller) CrashLoopChanged(n *peer.Node) {
	d.void("the crash loop of the controller on " + n.Name + " began or ended")
	d.OfferNewcomers()
	d.SyncNodeStates()
}

// MemberLeft handles a controller that left the group.
func (d *Controller) MemberLeft(m messaging.MemberID, n *peer.Node, why messaging.Reason) {
	d.book.Remove(m)
	delete(d.waived, m)
	delete(d.features, m)
	delete(d.entering, m)
	if d.Record(n).Is(nodes.CrashLooping) {
		// The node has no part in the plan, so its deaths must not cancel the recovery of other nodes.
		d.failNode(n)
		d.fenceOut(d.fences.Lost(d.Now.Mono, d.Now.Wall, n.Name, d.runners()))
	} else {
		d.NodeGone(n, why)
	}
	d.checkJoin() // it may have been the only one that was waited for
}

// Idle reports whether this DC has nothing left to do.
func (d *Controller) Idle() bool {
	return d.State == fsa.Idle && d.te.run == nil && !d.te.wanted && d.te.deferred == 0 && d.te.computing == 0 && len(d.writes) == 0
}

// Transition is the number of the last transition.
func (d *Controller) Transition() int { return d.te.last }

// tellState tells the members when the DC becomes busy or idle.
func (d *Controller) tellState() {
	if now := (wire.DCState{Idle: d.Idle(), Transition: d.te.last}); d.told == nil || *d.told != now {
		d.told = &now
		d.Send(&wire.Message{DCState: &now})
	}
}

// Phase is how far a member is in its join.
func (d *Controller) Phase(m messaging.MemberID) join.Phase { return d.book.Phase(m) }

// Waits tells what holds the next computation back, "" where none is wanted or
// nothing does.
func (d *Controller) Waits() string {
	if !d.te.wanted {
		return ""
	}
	return d.holdBack()
}
