// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// A join whose step was lost is made again, from both sides: the DC repeats what
// the member has not answered, and a member that knows a DC and has not joined
// announces itself. A repetition has the join id of the first time, so that a
// late answer to either counts.

// Times of joining.
const (
	offerEvery = time.Second // between repetitions
)

// OfferNewcomers invites the members that have not joined.
func (d *Controller) OfferNewcomers() {
	if !d.Election.Decided() {
		return // who yields would not hear it; the winner offers when it is decided
	}
	var to []messaging.MemberID
	for _, m := range d.Members {
		if d.book.Phase(m) == join.None && !d.crashLoops(m) {
			to = append(to, m)
		}
	}
	if len(to) == 0 {
		return
	}
	d.Input(fsa.InNodeJoin, "members are to be integrated")
	if d.te.computing != 0 {
		d.void("members are to be integrated") // it is for a cluster without them
	}
	id := d.book.Offer(to)
	d.Log(step.Info, "join offered", "join_id", id, "members", len(to))
	d.Send(&wire.Message{Offer: &wire.Offer{JoinID: id, To: to, Settled: d.settled}})
	d.TellFencings()
	d.told = nil
	d.Emit(step.SetTimer{Name: timerJoin, At: d.Now.Mono + d.Options.Duration("join-integration-timeout")})
	d.Emit(step.SetTimer{Name: timerOffer, At: d.Now.Mono + offerEvery})
	d.SyncNodeStates()
}

// offerAgain repeats what members that are joining have not answered.
func (d *Controller) offerAgain() {
	left := false
	for _, m := range d.Members {
		if p := d.book.Phase(m); p == join.Welcomed || p == join.Finalized {
			d.repeatJoin(m)
			left = true
		}
	}
	if left {
		d.Emit(step.SetTimer{Name: timerOffer, At: d.Now.Mono + offerEvery})
	}
}

// repeatJoin sends a member the DC's last word in its join again.
func (d *Controller) repeatJoin(m messaging.MemberID) {
	id := d.book.JoinID(m)
	if d.book.Phase(m) == join.Finalized {
		d.Send(&wire.Message{JoinAck: &wire.JoinAck{JoinID: id, To: m, OK: true}})
		return
	}
	d.Send(&wire.Message{Offer: &wire.Offer{JoinID: id, To: []messaging.MemberID{m}, Settled: d.settled}})
}

// OnAnnounce takes in that a member has not joined.
func (d *Controller) OnAnnounce(from messaging.MemberID, a *wire.Announce) {
	if a.To != d.Member || !d.Election.Decided() {
		return
	}
	switch d.book.Phase(from) {
	case join.Nacked:
	case join.Welcomed, join.Finalized:
		d.repeatJoin(from)
	case join.None, join.Integrated, join.Confirmed:
		d.book.Remove(from) // the member knows best
		d.OfferNewcomers()
	}
}

// OnJoinRequest takes in the answer of a member to the offer.
func (d *Controller) OnJoinRequest(from messaging.MemberID, n *peer.Node, r *wire.JoinRequest) {
	if !d.book.Request(from, r.JoinID) {
		return
	}
	d.revive(n, r.Boot)
	ack := &wire.JoinAck{JoinID: r.JoinID, To: from, OK: true}
	why := incompatible(r.FeatureSet)
	if refusal := r.Refusal(n.Name); why == "" && refusal != "" {
		why = n.Name + " " + refusal
	}
	if why != "" {
		ack.OK, ack.Why = false, why
		d.book.Refuse(from)
		d.Log(step.Error, "join refused", "node", n.Name, "why", why)
		d.SyncNodeStates()
	} else {
		d.book.Finalize(from)
		d.features[from] = r.FeatureSet
	}
	d.Send(&wire.Message{JoinAck: ack})
	if len(d.pendingJoins(join.Welcomed)) == 0 {
		d.Emit(step.SetTimer{Name: timerJoin, At: d.Now.Mono + d.Options.Duration("join-finalization-timeout")})
	}
	d.checkJoin()
}

// incompatible returns why a member of a feature set cannot join, "" where it
// can: the first number must be the same.
func incompatible(featureSet string) string {
	if major, _, _ := strings.Cut(featureSet, "."); major != "3" {
		return "feature set " + featureSet + " does not go together with 3"
	}
	return ""
}

// OnJoinConfirm takes a member in, once the CIB has it. A member that is not in the list
// of nodes is none to the policy engine, whatever runs there. Where the CIB refuses it,
// the member is asked again after a while.
func (d *Controller) OnJoinConfirm(from messaging.MemberID, n *peer.Node, j *wire.JoinConfirm) {
	joins := func() bool { return d.book.Phase(from) == join.Finalized && d.book.JoinID(from) == j.JoinID }
	if !joins() || d.entering[from] == j.JoinID {
		return
	}
	if !j.Written && !d.hasHistory(n, j.LRM) {
		d.Log(step.Info, "member is to write its history", "node", n.Name, "join_id", j.JoinID)
		d.Send(&wire.Message{JoinAck: &wire.JoinAck{JoinID: j.JoinID, To: from, OK: true, Write: true}})
		return
	}
	if v, ok := parseVersion(j.Version); ok {
		d.mustShow(v)
	}
	d.entering[from] = j.JoinID
	d.enter(n, j.Shutdown, func(err error) {
		if d.entering[from] == j.JoinID {
			delete(d.entering, from)
		}
		if err == nil && joins() {
			d.takeIn(from, n, j)
		}
	})
}

// enter writes what has to stand in the CIB before a node is a member.
func (d *Controller) enter(n *peer.Node, leaves bool, then func(error)) {
	b := &batch{then: then}
	all := b.one()
	d.addNode(n, b)
	if d.Record(n).Attributes.Stale {
		gone := b.one()
		d.eraseAttributes(n, func(err error) { gone(cib.Version{}, err) })
	} else if !leaves && d.Seen.Attr(n.UUID(), "shutdown") != "" {
		// It asked to be shut down in an earlier life.
		d.setAttr(cib.AttrUpdate{Node: n.Name, Name: "shutdown", Delete: true}, b.one())
	}
	all(cib.Version{}, nil)
}

func (d *Controller) takeIn(from messaging.MemberID, n *peer.Node, j *wire.JoinConfirm) {
	d.book.Confirm(from, j.JoinID)
	delete(d.waived, from)
	d.Log(step.Info, "node joined", "node", n.Name, "join_id", j.JoinID)
	if j.Shutdown && d.Seen.Attr(n.UUID(), "shutdown") == "" {
		d.setAttr(cib.AttrUpdate{Node: n.Name, Name: "shutdown", Value: strconv.FormatInt(d.Now.Wall.Unix(), 10)}, nil)
	}
	d.tellFeatures(from, n)
	d.SyncNodeStates()
	d.void("node " + n.Name + " joined")
	d.checkJoin()
}

// hasHistory reports whether the CIB has of a node's operations what the node
// itself says. If not, the node has to write it, not the DC: what the DC would
// write may be older than a result that the node has written since.
func (d *Controller) hasHistory(n *peer.Node, said []byte) bool {
	lrm, err := document.Parse(said)
	if err != nil {
		return false
	}
	state := d.NodeState(n.UUID())
	if state == nil {
		return false
	}
	was := document.Child(state, "lrm")
	return was != nil && history.Same(was, lrm)
}

// checkJoin steps the state machine as phases of the join are passed.
func (d *Controller) checkJoin() {
	if d.State == fsa.Integration && len(d.pendingJoins(join.Welcomed)) == 0 {
		d.Input(fsa.InIntegrated, "all members have answered the offer")
	}
	if d.State == fsa.FinalizeJoin && d.joinsSettled() {
		d.Input(fsa.InFinalized, "all members have confirmed")
		d.want("join completed")
	}
}

// joinTimedOut goes on without the members that do not answer.
func (d *Controller) joinTimedOut() {
	for _, m := range d.pendingJoins(join.Welcomed, join.Integrated, join.Finalized) {
		name := ""
		if n := d.Peers.ByMember(m); n != nil {
			name = n.Name
			d.Record(n).Missing = nodes.MarkAt(d.Now.Mono)
		}
		d.Log(step.Warn, "going on without a member that does not join", "node", name, "phase", d.book.Phase(m).String())
		d.waived[m] = true
	}
	d.SyncNodeStates()
	d.checkJoin()
}

// rejoin has all members join again: what a document that replaced this one says
// of them may be older than what they know themselves.
func (d *Controller) rejoin() {
	for _, m := range d.book.In(join.Confirmed) {
		d.book.Remove(m)
	}
	d.OfferNewcomers()
}
