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

// Both the DC and the joining member retry a join after a lost message. The DC repeats any message that the member
// has not answered. A member that knows the DC but has not joined sends an announcement. A retry keeps the
// original join ID, so that the DC accepts a late answer to the original message as well as an answer to the
// repeated message.

// Timing of the join protocol.
const (
	joinRetryInterval = time.Second // the interval between retries
)

// offerNewcomers invites the members that have not joined.
func (j *joins) offerNewcomers() {
	if !j.Election.Decided() {
		return // members ignore offers during an election; the winner sends them afterward
	}
	var to []messaging.MemberID
	for _, m := range j.Members {
		if j.round.Phase(m) == join.None && !j.isCrashLooping(m) {
			to = append(to, m)
		}
	}
	if len(to) == 0 {
		return
	}
	j.Input(fsa.InNodeJoin, "new members have to join")
	if j.transitions.isComputing() {
		// Cancel the scheduler run in progress, because its input lacks the new members.
		j.transitions.invalidate("new members have to join")
	}
	for _, m := range to {
		// A fenced node that returns without a reboot may still run its resources. Do not start those resources on
		// other nodes until the node has reported which resources it runs.
		if n := j.Peers.ByMember(m); n != nil && j.Record(n).RefutesFencing() {
			j.transitions.invalidate(n.Name + " was fenced, but has rejoined without rebooting")
		}
	}
	id := j.round.Offer(to)
	j.Log(step.Info, "sent a join offer to members", "join_id", id, "members", len(to))
	j.Send(&wire.Message{Offer: &wire.Offer{JoinID: id, To: to, Settled: j.transitions.hasComputed()}})
	j.TellFencings()
	j.onOffer()
	j.Emit(step.SetTimer{Name: timerJoin, At: j.Now.Mono + j.Options.Duration("join-integration-timeout")})
	j.Emit(step.SetTimer{Name: timerOffer, At: j.Now.Mono + joinRetryInterval})
	j.states.syncNodeStates()
}

// retryJoins repeats the messages that joining members have not answered.
func (j *joins) retryJoins() {
	left := false
	for _, m := range j.Members {
		if p := j.round.Phase(m); p == join.Welcomed || p == join.Finalized {
			j.repeatJoin(m)
			left = true
		}
	}
	if left {
		j.Emit(step.SetTimer{Name: timerOffer, At: j.Now.Mono + joinRetryInterval})
	}
}

// repeatJoin resends the last join message that the DC sent to a member.
func (j *joins) repeatJoin(m messaging.MemberID) {
	id := j.round.JoinID(m)
	if j.round.Phase(m) == join.Finalized {
		j.Send(&wire.Message{JoinAck: &wire.JoinAck{JoinID: id, To: m, OK: true}})
		return
	}
	j.Send(&wire.Message{Offer: &wire.Offer{JoinID: id, To: []messaging.MemberID{m}, Settled: j.transitions.hasComputed()}})
}

// onAnnounce handles a member's announcement that it has not joined.
func (j *joins) onAnnounce(from messaging.MemberID, a *wire.Announce) {
	if a.To != j.Member || !j.Election.Decided() {
		return
	}
	switch j.round.Phase(from) {
	case join.Nacked:
	case join.Welcomed, join.Finalized:
		j.repeatJoin(from)
	case join.None, join.Integrated, join.Confirmed:
		j.round.Remove(from) // the member says that it has not joined, which overrides the DC's record
		j.offerNewcomers()
	}
}

// onJoinRequest handles a member's answer to the join offer.
func (j *joins) onJoinRequest(from messaging.MemberID, n *peer.Node, r *wire.JoinRequest) {
	if !j.round.Request(from, r.JoinID) {
		return
	}
	j.states.cancelExpiry(n, r)
	ack := &wire.JoinAck{JoinID: r.JoinID, To: from, OK: true}
	why := whyIncompatible(r.FeatureSet)
	if refusal := r.Refusal(n.Name); refusal != "" {
		why = n.Name + " " + refusal
	}
	if why != "" {
		ack.OK, ack.Why = false, why
		j.round.Refuse(from)
		j.Log(step.Error, "refused a node's request to join", "node", n.Name, "why", why)
		j.states.syncNodeStates()
	} else {
		j.round.Finalize(from)
		j.features[from] = r.FeatureSet
	}
	j.Send(&wire.Message{JoinAck: ack})
	if len(j.pendingJoins(join.Welcomed)) == 0 {
		j.Emit(step.SetTimer{Name: timerJoin, At: j.Now.Mono + j.Options.Duration("join-finalization-timeout")})
	}
	j.advanceState()
}

// whyIncompatible returns why a member with the given feature set cannot join,
// or "" if the member can join. The major version must match.
func whyIncompatible(featureSet string) string {
	if major, _, _ := strings.Cut(featureSet, "."); major != "3" {
		return "feature set " + featureSet + " is not compatible with major version 3"
	}
	return ""
}

// onJoinConfirm registers a member in the CIB and then admits it. The order matters because the
// scheduler ignores a node that is not in the nodes section, even if it runs resources. If the CIB
// refuses the writes, the join is retried later.
func (j *joins) onJoinConfirm(from messaging.MemberID, n *peer.Node, msg *wire.JoinConfirm) {
	joins := func() bool { return j.round.Phase(from) == join.Finalized && j.round.JoinID(from) == msg.JoinID }
	if msg.Written && j.round.Phase(from) == join.Confirmed && !j.hasHistory(n, msg.LRM) && j.takeReport(from) != nil {
		// The member has written its operation history, but the DC has also written an older copy of that history
		// on the member's behalf. The DC's copy might have overwritten the newer history, so the member must join
		// again.
		j.round.Remove(from)
		j.offerNewcomers()
		return
	}
	if !joins() || j.registering[from] == msg.JoinID {
		return
	}
	if !msg.Written && !j.hasHistory(n, msg.LRM) {
		j.Log(step.Info, "asking a member to write its resource history to the CIB", "node", n.Name, "join_id", msg.JoinID)
		j.Send(&wire.Message{JoinAck: &wire.JoinAck{JoinID: msg.JoinID, To: from, OK: true, Write: true}})
		j.unwritten[from] = msg
		return
	}
	delete(j.unwritten, from)
	if v, ok := parseVersion(msg.Version); ok {
		j.writer.requireVersion(v)
	}
	j.recorded[from], j.registering[from] = msg.JoinID, msg.JoinID
	j.register(n, msg.Shutdown, func(err error) {
		if j.registering[from] == msg.JoinID {
			delete(j.registering, from)
		}
		if err == nil && joins() {
			j.admit(from, n, msg)
		}
	})
}

// register makes the CIB writes that must succeed before a node is admitted.
func (j *joins) register(n *peer.Node, leaves bool, then func(error)) {
	if j.states.correctNodeIDs() {
		then(errNodeIDs)
		return
	}
	b := &batch{then: then}
	all := b.add()
	j.addNode(n, b)
	if j.Record(n).Attributes.Stale || hasAttributesOfEarlierBoot(j.Cluster, n) {
		gone := b.add()
		j.states.eraseAttributes(n, func(err error) { gone(cib.Version{}, err) })
	} else if !leaves && j.Seen.Attr(n.UUID(), "shutdown") != "" {
		// The shutdown request is left over from the node's previous controller.
		j.writer.setAttr(cib.AttrUpdate{Node: n.Name, Name: "shutdown", Delete: true}, b.add())
	}
	all(cib.Version{}, nil)
}

func (j *joins) admit(from messaging.MemberID, n *peer.Node, msg *wire.JoinConfirm) {
	j.round.Confirm(from, msg.JoinID)
	delete(j.late, from)
	delete(j.startStates, from)
	if msg.Standby != "" {
		j.startStates[from] = &startState{standby: msg.Standby}
	}
	j.Log(step.Info, "node joined", "node", n.Name, "join_id", msg.JoinID)
	if msg.Shutdown && j.Seen.Attr(n.UUID(), "shutdown") == "" {
		j.writer.setAttr(cib.AttrUpdate{Node: n.Name, Name: "shutdown", Value: strconv.FormatInt(j.Now.Wall.Unix(), 10)}, nil)
	}
	j.syncMemberAttrs(from, n)
	j.restoreUnfencing(n, msg.Unfenced)
	j.states.syncNodeStates()
	j.transitions.invalidate("node " + n.Name + " joined")
	j.advanceState()
}

// restoreUnfencing rewrites the attributes that record a member's unfencing if the CIB has lost them. It does
// nothing if the DC knows that the member was fenced from storage after that unfencing.
func (j *joins) restoreUnfencing(n *peer.Node, u *wire.Unfencing) {
	if u != nil && j.Seen.Attr(n.UUID(), nodes.UnfencedAttr) == "" && !j.Record(n).AwaitsUnfencing {
		for _, up := range unfencingAttrs(n.Name, *u) {
			j.writer.setAttr(up, nil)
		}
	}
}

// hasHistory reports whether the CIB holds the operation history that a node has reported. If the CIB lacks that
// history, the node must write the history itself. A write by the DC could overwrite a newer result from the node.
func (j *joins) hasHistory(n *peer.Node, said []byte) bool {
	lrm, err := document.Parse(said)
	if err != nil {
		return false
	}
	state := j.NodeState(n.UUID())
	if state == nil {
		return false
	}
	was := document.Child(state, "lrm")
	return was != nil && history.Same(was, lrm)
}

// advanceState moves the state machine forward when all members have completed a phase of the join.
func (j *joins) advanceState() {
	if j.State == fsa.Integration && len(j.pendingJoins(join.Welcomed)) == 0 {
		j.Input(fsa.InIntegrated, "all members have answered the join offer")
	}
	if j.State == fsa.FinalizeJoin && j.joinsSettled() {
		j.Input(fsa.InFinalized, "all members have confirmed")
		j.transitions.schedule("join completed")
	}
}

// rejoinAll makes all members join again after the CIB was replaced, because the new CIB may
// hold an outdated history for them.
func (j *joins) rejoinAll() {
	for _, m := range j.round.In(join.Confirmed) {
		j.round.Remove(m)
	}
	j.offerNewcomers()
}
