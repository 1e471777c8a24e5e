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
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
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

	if !joins() || j.registering[from] == msg.JoinID {
		return
	}
	if !msg.Written && !j.hasHistory(n, msg.LRM) {
		j.Log(step.Info, "asking a member to write its resource history to the CIB", "node", n.Name, "join_id", msg.JoinID)
		j.Send(&wire.Message{JoinAck: &wire.JoinAck{JoinID: msg.JoinID, To: from, OK: true, Write: true}})

		return
	}

	if v, ok := parseVersion(msg.Version); ok {
		j.writer.requireVersion(v)
	}
	j.registering[from] = msg.JoinID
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
	if j.states.lifeOf(n).isStale || hasAttributesOfEarlierBoot(j.Cluster, n) {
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

// restoreUnfencing rewrites the attributes that record a member's unfencing if the CIB has lost them. That
// gives the member no disks, and it asks its devices whether it still has them.
func (j *joins) restoreUnfencing(n *peer.Node, u *wire.Unfencing) {
	if u != nil && j.Seen.Attr(n.UUID(), view.UnfencedAttr) == "" {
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

// hungControllerLimit is how long the service manager lets a controller hang before restarting it.
const hungControllerLimit = 20 * time.Second

// onJoinTimeout sets a last deadline for each member that has not completed its join. The extra time lets the service manager restart
// a hung controller, and the ring form again.
func (j *joins) onJoinTimeout() {
	for _, m := range j.pendingJoins(join.Welcomed, join.Integrated, join.Finalized) {
		n := j.Peers.ByMember(m)
		if _, isLate := j.late[m]; !isLate {
			j.late[m] = j.Now.Mono + hungControllerLimit + j.Timeouts.Reform()
			j.Log(step.Warn, "a member has not joined in time", "node", n.Name, "phase", j.round.Phase(m).String())
		}
		if !j.hasFailedToJoin(m) {
			continue
		}
		j.Log(step.Error, "treating a node as failed because its controller has not joined in time", "node", n.Name)
		if j.Seen.Attr(n.UUID(), "shutdown") != "" {
			// The scheduler does not fence a node that is shutting down. The node repeats its request if it joins later.
			j.writer.setAttr(cib.AttrUpdate{Node: n.Name, Name: "shutdown", Delete: true}, nil)
		}
	}
	if !j.joinsSettled() {
		j.Emit(step.SetTimer{Name: timerJoin, At: j.Now.Mono + joinRetryInterval})
	}
	j.states.syncNodeStates()
	j.advanceState()
}

// recoverErasedHistories makes a member join again if the history that it reported has been erased from the CIB. This
// can happen to a node that was fenced from storage but kept running: the node may rejoin before the DC's deletion of
// its history reaches the CIB.
func (j *joins) recoverErasedHistories(diffs []view.Difference) {
	for _, diff := range diffs {
		n := j.Peers.ByUUID(diff.UUID)
		if len(diff.GoneOps) == 0 || n == nil || !n.Online() || j.HasHistory(diff.UUID) {
			continue
		}
		if phase := j.round.Phase(n.Member); phase == join.Finalized || phase == join.Confirmed {
			j.Log(step.Info, "asking a member to join again because its resource history was erased", "node", n.Name)
			j.round.Remove(n.Member)
			j.transitions.invalidate("the history of " + n.Name + " was erased")
			j.offerNewcomers()
		}
	}
}
