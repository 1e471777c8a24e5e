// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/dc"
	"github.com/quorate/quorate/crmd/election"
	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

func (c *Core) beginRound(round string) {
	v := c.view
	v.Election.Begin(round, v.Members)
	if v.DC == (messaging.MemberID{}) || !slices.Contains(v.Members, v.DC) {
		v.Input(fsa.InElection, "new members have joined, and the cluster has no DC")
	}
	c.awaitVotes()
}

// awaitVotes sends this controller's vote if that vote is missing from the current election round, and sets the
// deadline of the round. It must be called whenever the election becomes undecided, so that no round waits
// forever.
func (c *Core) awaitVotes() {
	v := c.view
	if slices.Contains(v.Election.Missing(), v.Member) {
		v.Send(&wire.Message{Vote: c.ownVote()})
	}
	v.Emit(step.SetTimer{Name: timerElection, At: v.Now.Mono + v.Options.Duration("election-timeout")})
}

// shrinkRound removes the members that have left from the current election round. If the DC has left, choosing a
// successor requires a vote from every remaining member. Some votes can be missing, because an earlier timeout
// might have ended the round without them. In that case, the controller starts waiting for the missing votes
// again.
func (c *Core) shrinkRound() {
	e := c.view.Election
	wasDecided := e.Decided()
	e.Shrink(c.view.Members)
	c.decide()
	if wasDecided && !e.Decided() {
		c.awaitVotes()
	}
}

func (c *Core) ownVote() *wire.Vote {
	v := c.view
	vote := &wire.Vote{
		Round: v.Election.Round(), Name: v.Cfg.Name, FeatureSet: history.FeatureSet, Uptime: v.Now.Mono - v.Started,
		DC: c.dc != nil, Boot: v.Boot, BootID: v.Cfg.BootID, Older: v.Speakers.Older(),
	}
	if self := v.Peers.Find(v.Cfg.Self); self != nil && self.Name != "" {
		vote.Name = self.Name // A reload of corosync.conf may have renamed this node.
	}

	// The controller with the longest uptime wins the election. A node that wants to avoid the DC role therefore
	// reports an uptime of zero or less.
	switch why := c.unfitReason(); why {
	case "":
	case reasonRecentOutage:
		vote.Uptime, vote.DC = 0, false
	case reasonLeaving:
		vote.Uptime, vote.DC = -2, false
	default:
		vote.Uptime, vote.DC = -1, false
	}
	return vote
}

func (c *Core) onVote(from messaging.MemberID, n *peer.Node, vote *wire.Vote) {
	c.learnName(n, vote)

	c.view.Election.Add(from, vote.Round, election.Vote{
		Name: vote.Name, FeatureSet: vote.FeatureSet, Uptime: vote.Uptime, DC: vote.DC,
	})
	c.decide()
}

// onElectionTimeout asks all controllers to choose a DC, using only the votes that have arrived so far.
func (c *Core) onElectionTimeout() {
	v := c.view
	missing := v.Election.Missing()
	if len(missing) == 0 || v.Election.Decided() {
		return
	}
	c.awaitVotes()
	if slices.Contains(missing, v.Member) {
		// This controller's own vote has not been delivered yet, so the controller must not ask to end the election
		// round.
		return
	}
	v.Log(step.Warn, "some controllers have not voted; deciding the election without them", "members", len(missing))
	v.Send(&wire.Message{Force: &wire.Force{Round: v.Election.Round()}})
}

// onForce handles a request to decide an election round although some member has not voted. By the time the
// request is delivered, all members have received the same votes, so they all choose the same DC.
func (c *Core) onForce(f *wire.Force) {
	if f.Round != c.view.Election.Round() {
		return
	}
	if winner, changed := c.view.Election.Force(); changed {
		c.view.Log(step.Warn, "election decided without all votes", "missing", len(c.view.Election.Missing()))
		c.applyElectionResult(winner)
	}
}

func (c *Core) decide() {
	if winner, changed := c.view.Election.Decide(); changed {
		c.applyElectionResult(winner)
	}
}

// applyElectionResult acts on the outcome of an election.
func (c *Core) applyElectionResult(winner messaging.MemberID) {
	v := c.view
	v.Emit(step.StopTimer{Name: timerElection})
	v.Emit(step.Note{What: "election"})
	if why := c.whyUpgradeBlocks(); why != "" {
		c.refuseOlderMembers(why)
		return
	}
	was, wasDC := v.DC, c.dc != nil
	c.setDC(winner, "elected")
	switch {
	case winner == v.Member && wasDC:
		c.dc.OfferNewcomers()
	case winner == v.Member:
		c.becomeDC()
		c.calls.DCChanged()
	case was != winner || v.State == fsa.Election:
		v.Input(fsa.InPending, "waiting for the DC's join offer")
		c.node.AwaitOffer()
		c.calls.DCChanged()
	}
}

// cannotStore reports whether a node has announced that it cannot store the CIB.
func (c *Core) cannotStore(n *peer.Node) bool {
	return c.view.Seen.Attr(n.UUID(), cib.AttrStorage) != ""
}

// reasonRecentOutage is the reason that a node gives for avoiding the DC role after a daemon outage has ended. In
// an election, such a node still ranks above nodes that have an ongoing problem.
const reasonRecentOutage = "one of its daemons was unusable recently"

// reasonLeaving is the reason that a node gives for avoiding the DC role in two situations: the node is leaving
// the cluster, or it is stopping its resources without a DC. Such a node would not do the work of a DC, so it
// ranks below all other nodes in an election.
const reasonLeaving = "it is leaving the cluster"

// unfitReason returns why this node should not be the DC, or "" if there is no such reason.
func (c *Core) unfitReason() string {
	v := c.view
	switch {
	case v.IsFenced:
		return "it was fenced"
	case c.node.Leaving():
		return reasonLeaving
	case c.dc != nil && c.daemons.reported == "" && c.dc.IsFencing():
		// The target of a fencing could otherwise get the role, and the plan that asked for the fencing would be lost.
		return ""
	case c.shouldLeaveEarly():
		return "its shutdown is waiting for actions on other nodes"
	case c.cannotStore(v.Peers.Get(v.Cfg.Self)):
		return "it cannot store the CIB"
	case c.daemons.reported != "":
		return "one of its daemons is unusable"
	case v.Now.Mono < c.daemons.unfitUntil:
		return reasonRecentOutage
	}
	return ""
}

// shouldLeaveEarly reports whether this node should give up the DC role so that it can finish its shutdown. A DC leaves
// only when all actions and fencings have ended, which can take any length of time. It keeps the role if the work
// depends on it: it owes notifications, its vote is needed for quorum, or no other member stays and can be the DC.
func (c *Core) shouldLeaveEarly() bool {
	v := c.view
	if !c.node.IsShutdownHeldUp() || c.dc != nil && c.dc.IsNotifying() {
		return false
	}
	decidesQuorum := func(n messaging.Node) bool {
		return n.ID == v.Cfg.Self && v.Quorum.TotalVotes < v.Quorum.Quorum+n.Votes
	}
	if v.Quorum.Quorate && slices.ContainsFunc(v.Quorum.Nodes, decidesQuorum) {
		return false
	}
	return slices.ContainsFunc(v.Peers.All(), func(n *peer.Node) bool {
		isFit := !c.cannotStore(n) && v.Seen.Attr(n.UUID(), crmd.AttrUnusableDaemons) == ""
		return n.ID != v.Cfg.Self && n.Online() && isFit && v.Seen.Attr(n.UUID(), "shutdown") == ""
	})
}

// handOver starts an election in order to pass the DC role to another node. It acts only if this node is the DC,
// this node is unfit for the role, and another node might be fit for the role.
func (c *Core) handOver() {
	v := c.view
	why := c.unfitReason()
	if c.dc == nil || why == "" {
		c.handingOver = false
		return
	}
	candidate := func(n *peer.Node) bool { return n.Online() && n.ID != v.Cfg.Self && !c.cannotStore(n) }
	if !c.handingOver && slices.ContainsFunc(v.Peers.All(), candidate) {
		c.handingOver = true
		c.daemons.handOverAt = v.Now.Mono + handoverInterval
		v.Log(step.Warn, "handing over the dc role", "why", why)
		v.Send(&wire.Message{NewRound: &wire.NewRound{Round: v.Cfg.NewID()}})
	}
}

// proceedAsDC does the DC's pending work. If this node is stopping its resources on its own, the method tries to hand
// over the DC role instead.
func (c *Core) proceedAsDC() {
	switch {
	case !c.node.Leaving():
		c.dc.Proceed()
	case !c.node.Left():
		c.dc.ProceedWithFencing()
		c.handingOver = c.handingOver && c.view.Now.Mono < c.daemons.handOverAt
		c.handOver()
	}
}

// becomeDC starts the DC role on this node.
func (c *Core) becomeDC() {
	v := c.view
	v.Seen.FollowResults(v.Root)
	c.daemons.runFailed = 0
	c.dc = dc.New(v)
}

// setDC records which member is the DC. If this node has just lost the DC role, setDC also ends this node's work
// as the DC.
func (c *Core) setDC(member messaging.MemberID, cause string) {
	v := c.view
	if v.DC != member {
		name := ""
		if n := v.Peers.ByMember(member); n != nil {
			name = n.Name
		}
		v.Log(step.Info, "dc changed", "dc", name, "cause", cause)
	}
	v.DC = member
	if c.dc != nil && (member != v.Member || member == (messaging.MemberID{})) {
		c.dc.Release(cause)
		c.dc = nil
		v.Seen.IgnoreResults()
	}
}

// awaitUpgrade keeps the DC role vacant while an upgrade is unfinished, and fills it afterward. It returns the reason for the wait.
func (c *Core) awaitUpgrade() string {
	v := c.view
	why, hasDC := c.whyUpgradeBlocks(), v.DC != messaging.MemberID{}
	switch {
	case why != "" && hasDC:
		const cause = "a node has an older release"
		c.setDC(messaging.MemberID{}, cause)
		v.Input(fsa.InElection, cause)
		c.node.AwaitOffer()
	case why == "" && !hasDC && v.Election.Decided():
		c.applyElectionResult(v.Election.DC())
	}
	return why
}
