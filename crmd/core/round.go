// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/messaging"
)

// This file connects the roll call to the group and to quorum.

const timerRound = "round"

// roundName returns the name on which all members agree for a membership of the group.
func roundName(cc *messaging.ConfigChange) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s", cc.Ring)
	for _, m := range cc.Members {
		fmt.Fprintf(&b, "/%d.%d", m.Node, m.Client)
	}
	return b.String()
}

// enterRound begins the roll call for a new membership.
func (c *Core) enterRound(cc *messaging.ConfigChange) {
	v := c.view
	hasStayed := func(id messaging.NodeID) bool {
		isNew := slices.ContainsFunc(cc.Joined, func(j messaging.MemberChange) bool { return j.Member.Node == id })
		return !isNew && slices.ContainsFunc(cc.Members, func(m messaging.MemberID) bool { return m.Node == id })
	}
	isUnbroken := v.ExcludesOthers(hasStayed)
	if !isUnbroken && v.Ring != cc.Ring {
		c.devices.DoubtAccess()
	}
	var members []roll.Machine
	for _, m := range cc.Members {
		members = append(members, view.Machine(v.Peers.Get(m.Node)))
	}
	v.Round, v.RoundSince, v.Rounds, c.completeSince = roundName(cc), v.Now.Mono, v.Rounds+1, peer.Mark{}
	v.Terms.Enter(v.Round, nil)
	v.Fences.ForgetJobs()
	c.devices.AnnounceJobs() // The jobs precede the report, so that whoever has the report knows them.
	v.Roll.Enter(roll.Round(v.Round), members, isUnbroken || len(v.Peers.All()) == 2 && v.Roll.Round() != "")
	v.Emit(step.SetTimer{Name: timerRound, At: v.Now.Mono + v.ReportWaitLeft()})
}

func (c *Core) onRoll(n *peer.Node, m *roll.Message) {
	v := c.view
	wasOpen := v.Roll.IsOpen()
	if !v.Roll.Deliver(view.Machine(n), *m) {
		return
	}
	if m.Kind == roll.Restart {
		v.RoundSince, c.completeSince = v.Now.Mono, peer.Mark{}
	}
	if v.Roll.IsOpen() && !wasOpen {
		v.Log(step.Debug, "all nodes are accounted for", "round", string(m.Round))
	}
	c.node.OnRoll(m)
	if c.dc != nil {
		c.dc.OnRoll(m, v.Roll.IsOpen() && !wasOpen)
	}
}

// restsOnMembers reports whether the quorum view is enough to open the round. Otherwise quorum depends on a device or on nodes
// without a controller, and can move to another partition without a change of the group.
func (c *Core) restsOnMembers() bool {
	v := c.view
	return v.MayHaveRivals() || v.ExcludesOthers(func(id messaging.NodeID) bool {
		return slices.ContainsFunc(v.Members, func(m messaging.MemberID) bool { return m.Node == id })
	})
}

// restartIfInterrupted begins a new round if another partition may have had quorum during this one.
func (c *Core) restartIfInterrupted(before messaging.QuorumView) {
	v := c.view
	isSameRound := before.Ring.Seq >= v.Ring.Seq
	if isSameRound && v.Quorum.Quorate && (!before.Quorate || before.Ring != v.Quorum.Ring) && !v.Roll.IsOpen() &&
		!c.restsOnMembers() && c.guard.MayBeTrusted() {
		v.Roll.Restart()
	}
}

// confirmQuorum lets this member send Ready once every cluster node is accounted for and the round has quorum.
func (c *Core) confirmQuorum() {
	v := c.view
	if v.Roll.IsOpen() || !v.Roll.HasAllReports() || !v.MayRunResources() {
		return
	}
	nodes := v.ClusterNodes()
	if !v.Roll.IsComplete(nodes) {
		return
	}
	if !c.completeSince.Set {
		c.completeSince = peer.MarkAt(v.Now.Mono)
	}
	if (c.restsOnMembers() || c.guard.ProveQuorum(c.completeSince.At)) && c.guard.MayBeTrusted() {
		v.Roll.ConfirmQuorum(nodes)
	}
}
