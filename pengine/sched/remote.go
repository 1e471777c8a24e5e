// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "slices"

import "github.com/quorate/quorate/pengine/status"

// remoteState is the expected state of the connection to a remote node during the transition.
type remoteState int

const (
	remoteUnknown remoteState = iota
	remoteAlive
	remoteResting
	remoteFailed
	remoteStopped
)

func (s *scheduler) remoteState(n *node) remoteState {
	r := s.of[n.Connection]
	on := r.CurrentNode()
	if r.NextRole == status.RoleStopped || r.assigned == nil {
		switch {
		case on != nil && on.Unclean:
			return remoteFailed
		case !r.Is(status.Failed):
			return remoteStopped
		case r.NextRole == status.RoleStopped && r.ReconnectMS > 0 && n.RemoteFenced && !n.ShutdownRequested():
			return remoteUnknown
		}
		return remoteFailed
	}
	switch {
	case on == nil:
		return remoteUnknown
	case on.Unclean || !on.Online, n.Reconnecting && r.Is(status.Failed),
		len(r.ActiveOn) > 1 && r.MigrationSource != nil && r.MigrationTarget != nil:
		return remoteResting
	case r.Is(status.Failed) && !s.c.Options.FencingEnabled && s.c.IsRunByQuorate() && s.c.ConnectedNode(r.Resource) == nil:
		// The cluster cannot stop any resource on the remote node until the node is connected again.
		return remoteResting
	}
	return remoteAlive
}

// reconnects reports whether r is a healthy remote connection that will be started again if it is stopped. The remote
// node's resources keep running during such a restart, so the node's daemon must not exit when the connection stops.
func (r *rsc) reconnects() bool {
	return r.Is(status.IsConnection) && r.launcher == nil && !r.Is(status.Failed) && r.assigned != nil && r.NextRole != status.RoleStopped
}

func (s *scheduler) failedRemote(n *node) bool {
	return n.IsRemote() && n.Connection != nil && s.remoteState(n) == remoteFailed
}

// freezePlacement implements no-quorum-policy=freeze by keeping active resources on their nodes while the local
// partition has no quorum. If fencing is disabled, it prevents only moves to remote and guest nodes.
//
// If the scheduler planned a move, the resource would stop but would not start again. The controller would refuse
// the start on the new node, because the partition that has quorum could not learn of the new location.
func (s *scheduler) freezePlacement() {
	if s.c.Quorate || s.c.Options.NoQuorum != status.NoQuorumFreeze || !s.c.IsRunByQuorate() {
		return
	}
	why := s.cause(CauseHistory, "no-quorum-policy=freeze prevents resources from moving to this node while the "+
		"partition has no quorum", nil)
	for _, top := range s.rscs {
		for _, r := range top.primitives() {
			for _, a := range r.allowed.list() {
				if (a.node.Remote || s.c.Options.FencingEnabled) && len(r.ActiveOn) > 0 && !r.activeOn(a.node) {
					a.set(-infinity, why)
				}
			}
		}
	}
}

// orderAfterStart orders an action after the start of a resource.
func orderAfterStart(first *rsc, a *action, extra relation) {
	if first != nil {
		first.s.addOrdering(ordering{
			first:      first,
			firstKey:   first.key(taskStart),
			then:       a.rsc,
			thenAction: a,
			rel:        relGuestAllowed | relUnrunnableFirstBlocks | extra,
		})
	}
}

// orderBeforeStop orders an action before the stop of a resource.
func orderBeforeStop(a *action, then *rsc, extra relation) {
	if then != nil {
		then.s.addOrdering(ordering{
			first:       a.rsc,
			firstAction: a,
			then:        then,
			thenKey:     then.key(taskStop),
			rel:         relGuestAllowed | extra,
		})
	}
}

// orderRemoteConnections orders the actions on remote nodes relative to the actions of their
// connection resources.
func (s *scheduler) orderRemoteConnections() {
	if !s.c.HaveRemoteNodes {
		return
	}
	for _, a := range slices.Backward(s.actions) {
		if a.rsc == nil || a.isLeftBehind() {
			continue
		}
		if a.rsc.Is(status.IsConnection) && a.task == taskClear {
			s.addOrdering(ordering{
				first: a.rsc, firstAction: a, then: a.rsc, thenKey: a.rsc.key(taskStart), rel: relOrdered,
			})
			continue
		}
		if a.node == nil || !a.node.Remote || a.is(pseudo) || a.is(beforeReconnect) || a.node.Connection == nil {
			continue
		}
		conn := s.of[a.node.Connection]
		// If a resource is moving to the remote node, delay its stop on the old node until the connection has started.
		// Skip this ordering if the resource is already active on the remote node. In that case, a move of the
		// connection waits for the resource to stop, so the ordering could form a cycle.
		if a.task == taskStart && !a.rsc.activeOn(a.node) {
			for _, v := range slices.Backward(a.rsc.actions) {
				if b := v; b.node != a.node && b.task == taskStop {
					s.addOrdering(ordering{
						first:      conn,
						firstKey:   conn.key(taskStart),
						then:       a.rsc,
						thenAction: b,
						rel:        relOrdered,
					})
				}
			}
		}
		switch {
		case a.task == taskMigrateFrom && a.rsc.MigrationTarget == nil && s.c.IsRunByQuorate():
			connectBeforeArrival(a, conn)
		case conn.launcher != nil:
			s.orderInGuest(a, conn)
		default:
			s.orderOnRemote(a, conn)
		}
	}
}

// connectBeforeArrival makes a migration to a remote or guest node wait until the node's connection has started. The
// first argument is the migration's migrate_from action. The migration must not have begun yet.
//
// Pacemaker orders a migrate_from as if it were a stop. A resource can then arrive on a guest that has not booted yet
// or is about to be stopped. For compatibility, this scheduler does the same for a CIB that comes from Pacemaker.
func connectBeforeArrival(from *action, conn *rsc) {
	from.router = conn.node()
	for _, a := range from.rsc.actions {
		// Order the start too. It is only a pseudo action now, but it becomes a real start if an ordering cancels the
		// migration.
		if a.task == taskMigrateTo || a.task == taskStart {
			orderAfterStart(conn, a, 0)
		}
	}
}

// connectBeforeUnfencing delays the unfencing of a remote node until the node's connection has started.
// The connection fails to start if resources are still running on the fenced node, so a successful
// start proves that unfencing is safe.
//
// Pacemaker does not add this ordering. For compatibility, the ordering is omitted for a CIB that comes
// from Pacemaker.
func (s *scheduler) connectBeforeUnfencing() {
	for _, n := range s.nodes {
		if !n.IsRemote() || n.Connection == nil || len(n.Connection.ActiveOn) > 0 {
			continue
		}
		on := s.singletons["stonith-"+n.Name+"-on"]
		if on == nil || !s.c.IsRunByQuorate() {
			continue
		}
		if start := s.of[n.Connection].latestAction("", taskStart, nil); start != nil {
			order(start, on, relOrdered|relUnrunnableFirstBlocks)
		} else {
			on.clear(runnable)
		}
	}
}

// breakConnectionCycles breaks ordering cycles that involve remote connections. When a resource
// moves to a remote node, its stop on the old node normally waits for the connection to
// start. That way, the resource keeps running if the connection fails. This ordering is
// only a precaution, so breakConnectionCycles drops it if the connection also waits for the stop.
func (s *scheduler) breakConnectionCycles() {
	if !s.c.HaveRemoteNodes {
		return
	}
	s.breakGuestFencingCycles()
	for _, a := range s.actions {
		if a.task != taskStop || !a.belongsInGraph() {
			continue
		}
		for _, in := range a.before {
			start := in.action
			if in.rel != relOrdered || start.task != taskStart || start.rsc == nil ||
				!start.rsc.Is(status.IsConnection) {
				continue
			}
			if s.waitsFor(start, a, map[*action]bool{}) {
				in.rel = 0
			}
		}
	}
}

// waitsFor reports whether the first action waits for the second, directly or indirectly. The
// search ignores paths through migration actions, because a migration's target may be the node that
// is about to stop.
func (s *scheduler) waitsFor(a, other *action, seen map[*action]bool) bool {
	if a == other {
		return true
	}
	if seen[a] || !a.belongsInGraph() || a.task == taskMigrateTo || a.task == taskMigrateFrom {
		return false
	}
	seen[a] = true
	for _, in := range a.before {
		input := *in // isRequiredInput may clear the relation
		if s.isRequiredInput(a, &input) && s.waitsFor(in.action, other, seen) {
			return true
		}
	}
	return false
}

// migrationAsStop returns taskStop for a migration task, and any other task unchanged.
func migrationAsStop(task string) string {
	if task == taskMigrateTo || task == taskMigrateFrom {
		return taskStop
	}
	return task
}

func (s *scheduler) orderOnRemote(a *action, conn *rsc) {
	if a.keepsRoleUnattended() {
		return
	}
	state := s.remoteState(a.node)
	switch migrationAsStop(a.task) {
	case taskStart, taskPromote:
		extra := relation(0)
		if state == remoteFailed {
			extra = relFirstImpliesThen
		}
		orderAfterStart(conn, a, extra)
	case taskStop:
		switch {
		case state == remoteAlive:
			orderBeforeStop(a, conn, relThenImpliesFirst)
		case state == remoteFailed:
			s.fenceNode(a.node, "resources are active but connection is unrecoverable", false)
		case conn.NextRole == status.RoleStopped:
			orderBeforeStop(a, conn, relThenImpliesFirst)
		default:
			orderAfterStart(conn, a, 0)
		}
	case taskDemote:
		if state == remoteResting || state == remoteUnknown {
			orderAfterStart(conn, a, 0)
		}
	default:
		// If the connection is working, cancel the monitor without waiting for the connection's next start. That start
		// might be blocked, which would block the cancellation and any demotion that waits for it.
		// [scheduler.routeActions] orders the cancellation instead.
		isConnected := state == remoteAlive || state == remoteStopped && conn.CurrentNode() != nil
		if a.task == taskCancel && isConnected && s.c.IsRunByQuorate() {
			return
		}
		if a.intervalMS() > 0 {
			orderAfterStart(conn, a, relFirstImpliesThen)
			return
		}
		if a.task == taskMonitor && state == remoteFailed {
			s.fenceNode(a.node, "resources are in unknown state and connection is unrecoverable", false)
		}
		if conn.CurrentNode() != nil && state == remoteStopped {
			orderBeforeStop(a, conn, relUnrunnableFirstBlocks)
		} else {
			orderAfterStart(conn, a, 0)
		}
	}
}

func (s *scheduler) orderInGuest(a *action, conn *rsc) {
	l := conn.launcher
	if l.Is(status.Failed) {
		s.fenceNode(a.node, "container failed", false)
	}
	if !l.Is(status.Managed) && s.routerNode(a) == nil && !a.is(optional) && s.c.IsRunByQuorate() {
		a.clear(runnable)
		s.warnOfBlock("the resources on guest node " + a.node.Name +
			" are blocked until it is connected, or until its container " + l.ID + " is managed again")
	}
	switch task := migrationAsStop(a.task); task {
	case taskStart, taskPromote:
		if a.rsc.activeOn(a.node) && s.c.IsLeftDisconnected(a.node) {
			// The resource keeps running although its node is disconnected, so its dependents may keep running too.
			return
		}
		unattended := a.keepsRoleUnattended()
		if !unattended || l.Is(status.Managed) {
			orderAfterStart(l, a, relFirstImpliesThen)
		}
		if !unattended {
			orderAfterStart(conn, a, 0)
		}
	case taskStop, taskDemote:
		if a.node.Reconnecting {
			orderAfterStart(conn, a, 0)
		} else if !l.Is(status.Failed) {
			orderBeforeStop(a, conn, 0)
		}
	default:
		if a.isProbe() && conn.CurrentNode() != nil && s.remoteState(a.node) == remoteStopped && s.c.IsRunByQuorate() {
			// The connection is about to stop, so probe first. This is the last chance to
			// learn whether the resource is running on the node.
			orderBeforeStop(a, conn, relUnrunnableFirstBlocks)
			return
		}
		if a.intervalMS() == 0 {
			orderAfterStart(conn, a, 0)
			return
		}
		switch task {
		case taskMonitor, taskStopped, taskStarted, taskNotify, taskNotified, taskPromoted, taskDemoted:
			orderAfterStart(conn, a, relFirstImpliesThen)
		}
	}
}

// routerNode returns the cluster node that forwards the action to its remote node, or nil.
func (s *scheduler) routerNode(a *action) *node {
	if a.task == taskFence || a.node == nil || !a.node.Remote || a.node.Connection == nil {
		return nil
	}
	if a.router != nil {
		return a.router
	}
	r := s.of[a.node.Connection]
	began, ended := r.CurrentNode(), r.node()
	switch {
	case began == nil:
		return ended
	case ended == nil, began == ended, a.is(beforeReconnect):
		return began
	}
	task := a.task
	if task == taskNotify {
		task = a.meta.get("notify_operation")
	}
	partial := r.launcher == nil && r.MigrationTarget != nil
	switch task {
	case taskCancel, taskStop, taskDemote, taskMigrateFrom, taskMigrateTo:
		if !partial {
			return began
		}
	}
	return ended
}
