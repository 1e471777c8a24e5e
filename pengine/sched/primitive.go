// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"strings"

	"github.com/quorate/quorate/pengine/status"
)

// primitive implements the [variant] interface for primitive resources. The implementations for
// groups, clones and bundles embed it.
type primitive struct{ *rsc }

func (p primitive) assign(prefer *node, stopIfFail bool) *nodeScore {
	r, s := p.rsc, p.s
	if r.parent != nil && !r.parent.has(assigning) {
		r.parent.v.assign(prefer, stopIfFail)
	}
	if !r.has(unassigned) {
		return r.assigned
	}
	if r.has(assigning) {
		return nil
	}
	r.mark(assigning)
	thisWith, withThis := r.thisWithColocations(), r.withThisColocations()
	for _, mandatory := range []bool{true, false} {
		for _, c := range thisWith {
			if (c.score <= -infinity || c.score >= infinity) == mandatory {
				r.applyThisWith(c)
			}
		}
		for _, c := range withThis {
			if (c.score <= -infinity || c.score >= infinity) == mandatory {
				c.addDependentScores(r)
			}
		}
	}
	if r.NextRole == status.RoleStopped {
		r.adjustScore(nil, -infinity, s.cause(CauseTargetRole, r.NextRoleWhy, nil))
	} else if r.NextRole > r.Role && !s.c.Quorate && s.c.Options.NoQuorum == status.NoQuorumFreeze {
		r.SetNextRole(r.Role, "no-quorum-policy=freeze")
	}
	s.showScores(r, "pcmk__primitive_assign")
	if s.c.Options.FencingEnabled && !s.c.HaveFencing {
		r.Clear(status.Managed)
	}
	switch {
	case !r.Is(status.Managed):
		r.SetNextRole(r.Role, "unmanaged")
		var to *nodeScore
		if n := r.CurrentNode(); n != nil {
			to = &nodeScore{node: n, score: n.Base}
		}
		r.assignNode(to, true, stopIfFail)
	case s.c.Options.StopAll:
		r.assignNode(nil, true, stopIfFail)
	default:
		r.assignBestNode(prefer, stopIfFail)
	}
	r.unmark(assigning)
	if r.Is(status.IsConnection) {
		s.connectionAssigned(r)
	}
	return r.assigned
}

func (s *scheduler) connectionAssigned(r *rsc) {
	n := s.findNode(r.ID)
	switch {
	case n == nil:
	case s.hasMissedReconnection(n):
		s.fenceNode(n, "resources are in unknown state and the connection failed to start", false)
	case r.assigned != nil && r.NextRole != status.RoleStopped:
		n.Online = n.Online || !n.AwaitsConnection() || s.mayHideResources(n)
		if !n.Online {
			// Do not count an attempt to connect to a remote node as load on the cluster node. While the remote node
			// is down, the cluster nodes take turns trying to connect. If the attempts counted, each one would push a
			// resource without stickiness to another node.
			s.placed[r.assigned.node.Index]--
		}
		if !n.Seen && (n.Online || !n.HistoryLost(s.c)) {
			n.Unclean = false
		}
	default:
		n.Shutdown = true
		if s.c.Options.FencingEnabled && !n.Maintenance && (s.mayHideResources(n) || s.isLostRemovedGuest(n)) {
			s.fenceNode(n, "resources are in unknown state and the connection cannot be started", false)
		}
	}
}

// applyThisWith applies a colocation to the node scores of its dependent resource r. Two kinds of colocation must never
// stop r: an optional anti-colocation, and a colocation of r's promoted role. If such a colocation leaves r without a
// usable node, the method restores the previous scores.
func (r *rsc) applyThisWith(c *colocation) {
	var backup scoreTable
	if c.dependentRole >= status.RolePromoted || c.score < 0 && c.score > -infinity {
		backup = r.allowed.clone()
	}
	if c.primary.has(unassigned) {
		c.primary.v.assign(nil, true)
	}
	r.v.applyColocation(r, c.primary, c, true)
	if backup != nil && !r.allowed.anyUsable() {
		r.allowed = backup
	}
}

func (p primitive) createActions() {
	r := p.rsc
	if r.NextRole == status.RoleUnknown {
		if r.assigned == nil {
			r.SetNextRole(status.RoleStopped, "assignment")
		} else {
			r.SetNextRole(status.RoleStarted, "assignment")
		}
	}
	current, all, clean := r.ActiveNode()
	for _, n := range r.DanglingMigrations {
		r.taskAction(taskStop, n, false).set(migrationAbort)
	}
	moving := current != nil && r.assigned != nil && current != r.node() && r.NextRole >= status.RoleStarted
	migrate := moving && r.canMigrate(current)
	needStop := moving
	multiple := false
	switch {
	case r.MigrationSource != nil && r.MigrationTarget != nil && migrate && all == 2 &&
		current == r.MigrationSource && r.node() == r.MigrationTarget && !r.mayBeCutOffOn(r.MigrationTarget):
		// A migration to the assigned node is half finished. Let it continue, unless the target has yet to be unfenced.
		// Such a target refuses migrate_from, and cannot be unfenced while the resource is active there.
	case r.MigrationSource != nil && !r.Is(status.Managed) && r.s.c.IsRunByQuorate():
		// The resource became unmanaged in the middle of a migration. It cannot be restarted, so planning a restart would
		// only stop its dependents.
		moving, migrate, needStop = false, false, false
		r.MigrationSource, r.MigrationTarget = nil, nil
	case r.MigrationSource != nil || r.MigrationTarget != nil:
		needStop, migrate = true, false
		r.MigrationSource, r.MigrationTarget = nil, nil
	case r.Is(status.NeedsFencing):
		multiple = all > 1
	default:
		multiple = clean > 1
	}
	r.unmark(stopUnexpected)
	if multiple {
		// Do not migrate a resource that is active on several nodes. The roll call would refuse the migration,
		// and every transition would plan it again.
		migrate = migrate && !r.s.c.IsRunByQuorate()
		needStop = needStop || r.MultipleActive == status.MultipleRestart || r.MultipleActive == status.MultipleUnexpected
		if r.MultipleActive == status.MultipleUnexpected && r.mayKeepExpectedCopy() {
			r.mark(stopUnexpected)
		}
	}
	// If the resource is already active on its assigned node, ignore any start that is still pending on a lost node.
	elsewhere := r.PendingAction == taskStart && r.PendingNode != r.node() && r.PendingNode.Unclean &&
		r.activeOn(r.node())
	if r.Is(status.StartPending) && !elsewhere {
		r.taskAction(taskStart, r.node(), true).set(alwaysInGraph)
	}
	if r.Is(status.PromotePending) && !moving && r.NextRole == status.RolePromoted {
		r.Role = status.RoleUnpromoted // make dependent actions wait for the pending promotion
	}
	needPromote := false
	switch {
	case moving:
	case r.Is(status.Failed):
		if r.Is(status.StopIfFailed) {
			needStop = true
		} else if r.NextRole == status.RolePromoted {
			needPromote = true
		}
	case r.Is(status.Blocked):
		needStop = true
	case r.Role > status.RoleStarted && current != nil && r.assigned != nil:
		if !r.taskAction(taskStart, r.node(), true).is(optional) {
			needStop = true
		}
	}
	if r.Is(status.DemotePending) && r.Role == status.RolePromoted && r.NextRole == status.RolePromoted {
		r.demote(false) // the resource must be promoted again, and its dependents must wait for that
		needPromote = true
	}
	r.scheduleRestart(current, needStop, needPromote)
	for role := r.Role; role != r.NextRole; {
		next := nextRoleToward(role, r.NextRole)
		if !r.scheduleRoleChange(role, next, r.node(), false) {
			break
		}
		role = next
	}
	r.createRecurringActions()
	r.stopSourceBeforeTarget()
	if migrate {
		r.createMigrationActions(current)
	} else if r.Is(status.IsConnection) && r.HandedTo != nil {
		r.finishConnectionMigration()
	}
}

func (p primitive) internalConstraints() {
	r, s := p.rsc, p.s
	if !r.Is(status.Managed) {
		return
	}
	orderTasks(r, taskStop, r, taskStart, relOrdered|relFirstImpliesThen|relIntermediateStop)
	if r.top().Is(status.Promotable) || r.Role > status.RoleUnpromoted {
		orderTasks(r, taskDemote, r, taskStop, relPromotedThenImpliesFirst)
		orderTasks(r, taskStart, r, taskPromote, relUnrunnableFirstBlocks)
	}
	orderTasks(r, taskLRMDelete, r, taskMonitor, relIfOnSameNode|relThenCancelsFirst)
	if !r.Is(status.FenceDevice) && s.c.EnableUnfencing && r.Is(status.NeedsUnfencing) {
		for _, a := range r.allowed.list() {
			u := s.fenceOp(a.node, "on", true, "", false)
			s.addOrdering(ordering{
				first:      r,
				firstKey:   r.key(taskStop),
				thenKey:    u.key,
				thenAction: u,
				rel:        relOrdered | relIfOnSameNode,
			})
			s.addOrdering(ordering{
				firstKey:    u.key,
				firstAction: u,
				then:        r,
				thenKey:     r.key(taskStart),
				rel:         relFirstImpliesSameNodeThen | relIfOnSameNode,
			})
		}
	}
	if len(r.Utilization) > 0 && s.c.Options.Placement != "default" {
		r.addUtilizationOrderings()
	}
	if r.launcher != nil {
		r.addLauncherConstraints()
	}
	if r.Any(status.IsConnection | status.FenceDevice) {
		r.avoidRemoteNodes()
	}
}

func (r *rsc) avoidRemoteNodes() {
	for _, a := range r.allowed {
		if a != nil && a.node.Connection != nil {
			r.ruleOut(a.node, r.s.cause(CauseRemote, "", nil))
		}
	}
}

// addLauncherConstraints creates the constraints between a resource and its launcher, which
// is the VM or container resource that it runs in.
func (r *rsc) addLauncherConstraints() {
	l := r.launcher
	var remote *rsc
	switch {
	case r.Is(status.IsConnection):
		if !r.has(nestingAllowed) {
			l.avoidRemoteNodes()
		}
		orderTasks(l, taskMonitor, r, taskStop, relOrdered)
	case l.Is(status.IsConnection):
		remote = l
	default:
		remote = l.guestConnection()
	}
	if remote != nil {
		for _, a := range r.allowed.list() {
			if a.node.Connection != remote.Resource {
				a.set(-infinity, r.s.cause(CauseContainer, "", l))
			}
		}
		return
	}
	orderTasks(l, taskStart, r, taskStart, relFirstImpliesThen|relUnrunnableFirstBlocks)
	orderTasks(r, taskStop, l, taskStop, relThenImpliesFirst)
	v := infinity
	if r.has(nestingAllowed) {
		v = 10000
	}
	r.s.newColocation(colocation{id: "#resource-with-container", score: v, dependent: r, primary: l, influence: true})
}

// guestConnection returns the connection resource of the guest node that r launches, or
// nil.
func (r *rsc) guestConnection() *rsc {
	if !r.s.c.HaveRemoteNodes {
		return nil
	}
	for _, l := range r.launched {
		if l.Is(status.IsConnection) {
			return l
		}
	}
	return nil
}

func (p primitive) applyColocation(dependent, primary *rsc, c *colocation, forDependent bool) score {
	if forDependent {
		return primary.v.applyColocation(dependent, primary, c, false)
	}
	switch c.effect(dependent, primary, false) {
	case affectsRole:
		return c.applyToPriority(dependent, primary)
	case affectsLocation:
		c.applyToScores(dependent, primary)
	}
	return 0
}

func (p primitive) collectWithThis(orig *rsc, list *[]*colocation) {
	r := p.rsc
	if r == orig {
		addColocations(list, r.withThis, true)
		if r.parent != nil {
			r.parent.v.collectWithThis(orig, list)
		}
		return
	}
	for _, c := range r.withThis {
		if c.explicit {
			insertSorted(list, c, true)
		}
	}
}

func (p primitive) collectThisWith(orig *rsc, list *[]*colocation) {
	r := p.rsc
	if r == orig {
		addColocations(list, r.thisWith, false)
		if r.parent != nil {
			r.parent.v.collectThisWith(orig, list)
		}
		return
	}
	for _, c := range r.thisWith {
		if c.explicit {
			insertSorted(list, c, false)
		}
	}
}

func (p primitive) addColocatedScores(target *rsc, nodes *scoreTable, c *colocation, factor float32, flags selectFlags) {
	p.propagateScores(target, nodes, c, factor, flags)
}

func (p primitive) applyLocation(l *location) { p.applyOwnLocation(l) }

func (p primitive) actionFlags(a *action, _ *node) actionFlags {
	if a.isFutile() {
		return a.flags | optional
	}
	return a.flags
}

func (p primitive) updateOrdered(first, then *action, _ *node, flags, filter actionFlags, rel relation) changedActions {
	return p.s.updateOrdered(first, then, flags, filter, rel)
}

func (p primitive) graphMeta(attrs *attrSet) {
	r := p.rsc
	if v, has := r.Meta["clone"]; has {
		attrs.set("CRM_meta_clone", v)
	}
	if v, has := r.Meta["remote-node"]; has {
		attrs.set("CRM_meta_remote_node", v)
	}
	for x := r; x != nil; x = x.parent {
		if x.launcher != nil {
			attrs.set("CRM_meta_container", x.launcher.ID)
		}
	}
	if v, has := r.Meta["external-ip"]; has {
		attrs.set("pcmk_external_ip", v)
	}
}

func (p primitive) shutdownLock() { p.applyShutdownLock() }

// cleanUp schedules the deletion of the resource's history on a node.
func (r *rsc) cleanUp(n *node, isOptional bool) {
	rel := relOrdered
	if isOptional {
		rel = relFirstImpliesThen
	}
	if r.Is(status.Failed) || n.Unclean || !n.Online {
		return
	}
	r.taskAction(taskDelete, n, isOptional)
	orderTasks(r, taskStop, r, taskDelete, rel)
	orderTasks(r, taskDelete, r, taskStart, rel)
}

func isNotify(task string) bool {
	return strings.EqualFold(task, taskNotify) || strings.EqualFold(task, taskNotified)
}
