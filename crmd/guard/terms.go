// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package guard

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/crmd/internal/terms"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

// owed returns the terms that this node has to honor. As an exception, an administrator can run a lone node by disabling
// fencing, unless its watchdog already guards a resource.
func (g *Guard) owed() terms.Terms {
	if g.Root != nil && !g.UsesFencing() && !g.Quorum.Quorate && (g.watchdog.armed == 0 || !g.HoldsAnything()) {
		return terms.Terms{}
	}
	// A node that has been removed from the cluster is owed nothing. The list is complete only with a view of the ring.
	return g.Terms.Owed(func(name string) bool { return !g.HaveQuorum || g.Peers.ByName(name) != nil })
}

// presumedTerms returns the terms that the other nodes may have stored although this node has no record of them, because it may
// have replaced a machine of the same name. The configuration says which terms that machine had.
func (g *Guard) presumedTerms() (t terms.Terms) {
	if g.Terms.IsComplete() || !g.UsesFencing() {
		return t
	}
	if t.Watchdog = g.wantedTimeout(); t.Watchdog > 0 {
		t.Lease = LeaseLength(g.Timeouts)
	}
	t.SBD = g.sbd.isConfigured
	t.Rivals = t.SBD && g.MayHaveRivals()
	return t
}

// recordPresumedTerms turns the presumed terms into terms that are owed to all other nodes. It first waits until their methods
// have been tried, because [Guard.wantedTerms] would otherwise announce them.
func (g *Guard) recordPresumedTerms() {
	t := g.presumedTerms()
	if t == (terms.Terms{}) || t.Watchdog > 0 && g.watchdog.armed == 0 && !g.watchdog.hasFailed() || t.SBD && !g.sbd.hasAnswered {
		return
	}
	var others []string
	for _, n := range g.Peers.All() {
		if n.ID != g.Cfg.Self && n.Name != "" {
			others = append(others, strings.ToLower(n.Name))
		}
	}
	g.Terms.Complete(others, t)
}

// Creditors returns the absent nodes that rely on this node's terms. While there are any, this node cannot leave resources
// running without being reset.
func (g *Guard) Creditors() (names []string) {
	for _, n := range g.Peers.All() {
		if !n.Online() && g.Terms.Owed(func(name string) bool { return strings.EqualFold(name, n.Name) }) != (terms.Terms{}) {
			names = append(names, n.Name)
		}
	}
	return names
}

// wantedTerms returns the terms to announce. A method that has not been tried since the controller started keeps its terms.
func (g *Guard) wantedTerms(owed terms.Terms) (t terms.Terms) {
	// When a cluster in maintenance is stopped node by node, the last nodes lose quorum and must not be reset.
	if g.isDetaching || !g.Quorum.Quorate && g.hadUnmanaged && len(g.Creditors()) == 0 {
		return t
	}
	switch w, wanted := &g.watchdog, g.wantedTimeout(); {
	case wanted == 0 || w.hasFailed():
	case w.armed > 0:
		t.Watchdog, t.Lease = max(wanted, w.armed), LeaseLength(g.Timeouts)
	default:
		t.Watchdog, t.Lease = owed.Watchdog, owed.Lease
	}
	t.SBD = g.isWatchingSBD() || owed.SBD && !g.sbd.hasAnswered
	t.Rivals = t.SBD && g.MayHaveRivals()
	return t
}

// offerTerms announces this node's terms to the members, if they have changed or a round has begun.
func (g *Guard) offerTerms() {
	if !g.isTicking || !g.Roll.HasAllReports() {
		return
	}
	if g.termsRound != g.Rounds {
		var members []string
		for _, n := range g.Peers.All() {
			if n.ID != g.Cfg.Self && g.Roll.IsPresent(view.Machine(n)) {
				members = append(members, strings.ToLower(n.Name))
			}
		}
		if slices.Contains(members, "") {
			return // The name arrives with the member's vote.
		}
		g.termsRound = g.Rounds
		g.Terms.Enter(g.Round, members)
	}
	g.recordPresumedTerms()
	owed := g.owed()
	if wanted := g.wantedTerms(owed); wanted != owed || owed != (terms.Terms{}) {
		g.Terms.Offer(wanted)
	}
}

// Detach makes this node give up its terms, because the controller is about to exit and leave resources running.
func (g *Guard) Detach(isDetaching bool) { g.isDetaching = isDetaching }

// MayDepart reports whether the controller can exit without further delay. The node first forgets the other nodes' terms,
// so that those nodes can detach while it is away. It keeps them if the whole cluster is stopping outside a maintenance, because it
// may have to fence an absent node at the next start.
func (g *Guard) MayDepart() bool {
	isOwedToMember := g.Terms.Owed(func(name string) bool {
		n := g.Peers.ByName(name)
		return n != nil && n.Online()
	}) != terms.Terms{}
	if g.isDetaching && isOwedToMember {
		return false
	}
	if g.hadUnmanaged = g.hadUnmanaged || g.mayHaveUnmanaged(); g.isTicking && (g.hadUnmanaged || g.isOutlived()) {
		g.Terms.ForgetAll()
	}
	return !g.Terms.IsBusy()
}

// Depart fills in what becomes of the watchdog and the SBD watcher when the controller exits. They stay in force if this node
// leaves resources running while it still owes terms.
func (g *Guard) Depart(exit *step.LeaveGroup) {
	// A service that was started by hand has no hold. The absent nodes do not hear this node leave, and fence it later. No pill counts
	// then, because a detached node frees its SBD slot.
	exit.Detached = g.isDetaching || g.hadUnmanaged && !g.Roll.IsOpen()
	var owed terms.Terms
	if g.isDetaching {
		owed = g.owed()
	} else if exit.Detached && g.watchdog.armed > 0 {
		owed.Watchdog = g.owed().Watchdog
	}
	if owed != (terms.Terms{}) {
		g.Log(step.Error, "the watchdog stays armed and will reset this machine, because resources may be active here and "+
			"other nodes still rely on it", "absent", strings.Join(g.Creditors(), " "))
	}
	exit.Disarm = owed.Watchdog == 0 && g.releaseWatchdog()
	exit.KeepSBD = owed.SBD
}

// isOutlived reports whether the nodes that are not stopping will keep quorum, with the votes of a quorum device if there is one.
func (g *Guard) isOutlived() bool {
	var votes uint32
	for _, q := range g.Quorum.Nodes {
		if n := g.Peers.Get(q.ID); n.ID != g.Cfg.Self && n.Online() && !n.IsStopping && g.Seen.Attr(n.UUID(), "shutdown") == "" {
			votes += q.Votes
		}
	}
	return votes > 0 && (g.MayHaveRivals() || votes+g.Quorum.DeviceVotes >= g.Quorum.Quorum)
}
