// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"sync"

	"github.com/quorate/quorate/pengine/status"
)

// This file handles "unattended" nodes: remote and guest nodes that have no connection, although nothing has failed.
// Unmanaged resources keep running on an unattended node, so their dependents are left running too. However, no
// dependent is newly started or promoted, because the node's history may be out of date.
//
// Pacemaker stops the resources that depend on a resource on a disconnected node. For compatibility, this scheduler
// does the same for a CIB that comes from Pacemaker.

// runsUnattended reports whether n is a healthy remote or guest node that has no connection or is about to lose
// it. There are two cases. In the first, the connection resource is inactive or about to stop. In the second, the
// connection resource is unmanaged, and the cluster node that hosts it is lost.
func (s *scheduler) runsUnattended(n *node) bool {
	conn := n.Connection
	if conn == nil || conn.Is(status.Failed) || n.Reconnecting || n.Unclean || n.RemoteReset || n.RemoteFenced {
		return false
	}
	if l := conn.Launcher; l != nil {
		isLost := func(host *node) bool { return host.Unclean }
		if l.Is(status.Failed) || len(l.ActiveOn) == 0 || slices.ContainsFunc(l.ActiveOn, isLost) {
			return false
		}
	}
	stops := conn.Is(status.Managed) && (len(conn.ActiveOn) == 0 || conn.NextRole == status.RoleStopped)
	return (stops || isStranded(n)) && s.c.IsRunByQuorate()
}

// lacksConnection reports whether n is a remote or guest node without a working connection, for whatever reason. The
// node may have died or rebooted, so its history does not prove that an unmanaged resource is still running.
func (s *scheduler) lacksConnection(n *node) bool {
	conn := n.Connection
	return conn != nil && (!n.Online || n.Reconnecting || conn.Any(status.Failed|status.StartPending) || s.runsUnattended(n))
}

// keepsRoleUnattended reports whether the action is a no-op start or promotion of an unmanaged resource on a healthy
// but disconnected node. The resource is already started or promoted, so the action never runs and needs no
// connection.
func (a *action) keepsRoleUnattended() bool {
	r := a.rsc
	if a.task != taskStart && (a.task != taskPromote || r.Role != status.RolePromoted) {
		return false
	}
	return !r.Any(status.Managed|status.Failed) && r.PendingAction == "" && r.activeOn(a.node) && r.s.runsUnattended(a.node)
}

// mayLoseUnmanaged reports whether the unmanaged resources on node n might be down by the time a dependent starts. That
// is the case if n is disconnected, or if n is a guest node whose container stops. The result is true even if n was
// disconnected cleanly. A clean disconnection proves nothing, because the CIB records a crash or shutdown during
// maintenance in the same way.
func (s *scheduler) mayLoseUnmanaged(n *node) bool { return s.lacksConnection(n) || s.endsGuest(n) }

// withholdDependentsOfUnattended looks for unmanaged resources that might have stopped running. It blocks each start or
// promotion that depends on such a resource. See [scheduler.mayLoseUnmanaged].
func (s *scheduler) withholdDependentsOfUnattended() {
	needs := sync.OnceValue(s.startRequirements)
	for _, n := range s.nodes {
		if len(n.Running) == 0 || !s.mayLoseUnmanaged(n) {
			continue
		}
		warning := "node " + n.Name + " is not connected; until it is connected, " +
			"nothing that depends on its resources is started or promoted"
		if s.endsGuest(n) {
			warning = endingGuestWarning(n)
		}
		for _, a := range s.actions {
			if a.task != taskStart && a.task != taskPromote || !a.is(inGraph) || !a.rsc.isVariant(status.Primitive) {
				continue
			}
			if slices.ContainsFunc(needs().of(a.rsc), func(p *rsc) bool { return p.isOnlyProvidedBy(n) }) || a.joinsUnmanagedOn(n) {
				s.withhold([]*action{a}, warning)
			}
		}
	}
}

func endingGuestWarning(n *node) string {
	return "an unmanaged resource will stop together with guest node " + n.Name + ", so resources that depend " +
		"on the unmanaged resource are not started or promoted"
}

// avoidEndingGuests bans a resource from a guest node if an earlier scheduling round has blocked the resource's start
// there. This happens if the resource needs an unmanaged prerequisite in the guest, and the guest's container is going
// to stop. The prerequisite then goes down with the container. If the prerequisite is a clone, the ban lets the
// resource start at once on a node that runs another instance of the clone.
func (s *scheduler) avoidEndingGuests() {
	for _, n := range s.nodes {
		if len(s.withheld) == 0 || !n.IsGuest() {
			continue
		}
		warning := endingGuestWarning(n)
		for _, top := range s.rscs {
			for _, r := range top.primitives() {
				if top.Variant < status.Clone && s.withheld[placedKey{r.key(taskStart), n.Name}] == warning {
					s.warnOfBlock(warning)
					r.adjustScore(n, -infinity, s.cause(CauseHistory, warning, nil))
				}
			}
		}
	}
}

// joinsUnmanagedOn reports whether the action starts or promotes a resource on node n alongside an unmanaged
// resource. The unmanaged resource must be active on n, and the action's resource must have a mandatory colocation
// with it.
func (a *action) joinsUnmanagedOn(n *node) bool {
	isUnmanagedHere := func(p *rsc) bool { return !p.Is(status.Managed) && p.activeOn(n) }
	return a.node == n && slices.ContainsFunc(a.rsc.thisWithColocations(), func(c *colocation) bool {
		applies := c.dependentRole < status.RolePromoted || a.task == taskPromote
		return c.score >= infinity && applies && slices.ContainsFunc(c.primary.primitives(), isUnmanagedHere)
	})
}

// pinWithheldResources cancels moves that cannot complete. If an earlier scheduling round has blocked a healthy
// resource's start on another node, the method keeps the resource on its current node. Otherwise, the cluster would
// stop the resource and then be unable to start it. Clone instances are skipped, because their instance numbers can
// change between rounds.
func (s *scheduler) pinWithheldResources() {
	if len(s.withheld) == 0 {
		return
	}
	for _, top := range s.rscs {
		if top.Variant >= status.Clone {
			continue
		}
		for _, r := range top.primitives() {
			if len(r.ActiveOn) == 0 || r.Is(status.Failed) {
				continue
			}
			warning := r.warningOfWithheldMove()
			if warning == "" {
				continue
			}
			s.warnOfBlock(warning)
			why := s.cause(CauseHistory, warning, nil)
			for _, a := range r.allowed.list() {
				if !r.activeOn(a.node) {
					a.set(-infinity, why)
				}
			}
		}
	}
}

// warningOfWithheldMove returns the warning that explains why an earlier scheduling round
// blocked the resource's start on another node. It returns "" if no such start was blocked.
// A start on a node that cannot be connected is ignored, because the resource can still move to other nodes.
func (r *rsc) warningOfWithheldMove() string {
	start := r.key(taskStart)
	for _, n := range r.s.nodes {
		if warning, ok := r.s.withheld[placedKey{start, n.Name}]; ok && !r.activeOn(n) && warning != unconnectableWarning(n) {
			return warning
		}
	}
	return ""
}

// isOnlyProvidedBy reports whether r is an unmanaged primitive that is available only on node
// n. If r is a clone instance, the result is false if another instance can take its place.
// That other instance must be assigned to a reachable node and have the role that the
// dependents of r need.
func (r *rsc) isOnlyProvidedBy(n *node) bool {
	if r.Variant != status.Primitive || r.Is(status.Managed) || !r.activeOn(n) {
		return false
	}
	role := status.RoleStarted
	if r.Role == status.RolePromoted && r.isNeededPromoted() {
		role = status.RolePromoted
	}
	standsIn := func(k *rsc) bool {
		return k.XMLID() == r.XMLID() && k.node() != nil && !r.s.mayLoseUnmanaged(k.node()) && k.NextRole >= role && k.canStart()
	}
	return !slices.ContainsFunc(r.top().primitives(), standsIn)
}

// isNeededPromoted reports whether another resource is ordered after the promotion of r's clone or bundle.
func (r *rsc) isNeededPromoted() bool {
	top := r.Top(true)
	for _, o := range r.s.orderings {
		leaves := o.first != nil && o.first.Top(true) == top && (o.then == nil || o.then.Top(true) != top)
		if leaves && taskOf(o.firstAction, o.firstKey) == taskPromote {
			return true
		}
	}
	return false
}
