// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// unpackHistory unpacks the operation histories of all resources on a node.
func (c *Cluster) unpackHistory(n *Node, state *etree.Element) {
	n.Maintenance = n.Maintenance || c.IsLeftDisconnected(n)
	list := document.At(state, "lrm", "lrm_resources")
	removedLaunched := false
	for e := range document.Children(list, "lrm_resource") {
		if r := c.unpackResourceHistory(n, e); r != nil && r.Is(RemovedLaunched) {
			removedLaunched = true
		}
	}
	if !removedLaunched {
		return
	}
	for e := range document.Children(list, "lrm_resource") {
		id, has := document.Lookup(e, "container")
		l := c.FindResource(id, MatchHistory)
		r := c.FindResource(document.ID(e), MatchHistory)
		if has && l != nil && r != nil && r.Launcher == nil && r.Is(RemovedLaunched) {
			r.Launcher = l
			l.Launched = append(l.Launched, r)
		}
	}
}

// unpackResourceHistory unpacks the operation history of one resource on one node.
func (c *Cluster) unpackResourceHistory(n *Node, e *etree.Element) *Resource {
	id, ok := document.Lookup(e, "id")
	if !ok {
		c.errorf("ignoring invalid lrm_resource entry: no id")
		return nil
	}
	ops := historyEntries(e)
	if len(ops) == 0 && !c.Options.ShutdownLock || n.isOutdated(e) {
		return nil
	}
	r := c.resourceOfHistory(n, id)
	if r == nil {
		if len(ops) == 0 {
			return nil
		}
		r = c.createRemovedResource(e, n)
		if r == nil {
			return nil
		}
	}
	saved := r.Role
	r.Role = RoleUnknown
	SortOps(ops)
	ops = c.withoutFailuresOfDepartedHolder(r, n, ops)
	if c.hasLostConnectionToPeer(r, n, ops) || c.wasLostAfterMigration(r, n, ops) {
		ops, r.Role = nil, RoleStopped
		r.DanglingMigrations = append(r.DanglingMigrations, n)
	}
	onFail := c.unpackOps(r, n, ops)
	if r.Role > RoleStarted && showsFailedDemotion(ops) {
		r.Set(DemoteFailed)
	}
	if document.Get(e, PromotingAttr) != "" {
		r.Set(PromotionHidden)
	}
	start, stop := findLastStartAndStop(ops)
	c.recordRecurringOps(n, r, start, stop, ops)
	c.applyState(r, n, onFail)
	if c.Options.ShutdownLock {
		c.shutdownLock(e, r, n)
	}
	if role, ok := r.TargetRole(); ok && (r.NextRole == RoleUnknown || role < r.NextRole) {
		r.SetNextRole(role, "target-role")
	}
	r.Role = max(r.Role, saved)
	return r
}

// showsFailedDemotion reports whether a sorted history shows that a demotion has failed, which means that the instance
// might still be promoted. Such a history ends in one of two ways. Either the last entry is the failed demotion itself,
// or a pending or failed stop has overwritten the demotion's entry.
func showsFailedDemotion(ops []*etree.Element) bool {
	for _, op := range slices.Backward(ops) {
		switch document.Get(op, "operation") {
		case "demote":
			return !ExitCode(intAttr(op, "rc-code", 0)).EndsPromotion() &&
				ExecStatus(intAttr(op, "op-status", 0)) != ExecPending
		case "stop":
			return Annotation(op, RoleAttr) == RolePromoted.String()
		case "start", "promote":
			return false
		}
	}
	return false
}

// recordRecurringOps records an intent for each active recurring operation.
func (c *Cluster) recordRecurringOps(n *Node, r *Resource, start, stop int, ops []*etree.Element) {
	if !n.Online {
		return
	}
	for i, op := range ops {
		if start < stop && i <= stop || i < start || IsCanceled(op) {
			continue
		}
		ms := uintAttr(op, "interval")
		if ms == 0 || document.Get(op, "op-status") == "-1" && !c.isAwaitingStartDelay(r, n, op, ms) {
			continue
		}
		c.addIntent(Intent{Kind: IntentAction, Rsc: r, Node: n, Task: document.Get(op, "operation"), IntervalMS: ms})
	}
}

// firstResultGracePeriod is the extra time to wait for the first result of a recurring operation, after its start
// delay and its timeout have passed. If no result arrives within this time, the operation counts as lost.
const firstResultGracePeriod = time.Minute

// isAwaitingStartDelay reports whether a pending recurring operation has a start delay and is not
// overdue. Such an operation must not be scheduled again. Otherwise, each transition would
// restart the delay, and the operation would never run.
func (c *Cluster) isAwaitingStartDelay(r *Resource, n *Node, op *etree.Element, intervalMS uint) bool {
	began, known := unixAttr(op, "last-rc-change")
	task := document.Get(op, "operation")
	meta := c.OpMeta(r, n, task, intervalMS, r.Operation(task, intervalMS, true))
	delay, err := strconv.ParseUint(meta["start-delay"], 10, 32)
	if !known || err != nil || delay == 0 {
		return false
	}
	timeout, _ := strconv.ParseUint(meta["timeout"], 10, 32)
	late := began.Add(time.Duration(delay+timeout)*time.Millisecond + firstResultGracePeriod)
	c.recheck(late)
	return c.Now.Before(late)
}

// shutdownLock applies the shutdown lock that is recorded in a resource's history on a node. It ignores the lock if the
// resource may be active on that node. If the lock were applied, clearing it later would delete the history, and the
// cluster would forget that the resource may be active.
func (c *Cluster) shutdownLock(e *etree.Element, r *Resource, n *Node) {
	at, ok := unixAttr(e, "shutdown-lock")
	if !ok || at.Unix() == 0 || slices.Contains(r.ActiveOn, n) {
		return
	}
	limit := c.Options.ShutdownLockLimitMS
	if limit > 0 && c.Now.Unix() > at.Unix()+int64(seconds(limit)) {
		c.addIntent(Intent{Kind: IntentDeleteHistory, Rsc: r, Node: n})
		return
	}
	r.LockNode, r.LockTime = n, at
}

// resourceOfHistory returns the resource that an lrm_resource ID in a node's history refers to. If
// the ID belongs to an anonymous clone, it selects one of the clone's instances.
func (c *Cluster) resourceOfHistory(n *Node, id string) *Resource {
	var parent *Resource
	r := c.FindResource(id, MatchHistory)
	switch {
	case r == nil:
		zero := c.FindResource(StripInstance(id)+":0", MatchHistory)
		if zero != nil && zero.Is(Unique) {
			return c.removedUniqueInstance(zero, id)
		}
		if zero != nil {
			r, parent = zero, zero.Top(false)
		}
	case r.Variant != Primitive:
		return nil
	default:
		parent = r.Top(false)
	}
	if parent != nil && parent.IsAnonymousClone() {
		if parent.InBundle() {
			r = parent.Parent.Bundle.instanceOn(n)
		} else {
			r = c.anonymousInstance(n, parent, StripInstance(id))
		}
	}
	if r != nil && id != r.ID && id != r.HistoryID {
		r.setHistoryID(id)
	}
	return r
}

// anonymousInstance decides which instance of an anonymous clone the operation history on node n belongs to. It
// prefers an instance that is migrating to or from n, then an instance that is already on n, and then an inactive
// instance. If there is no such instance, it creates one and marks it as removed.
func (c *Cluster) anonymousInstance(n *Node, clone *Resource, id string) *Resource {
	if r := c.migratingInstance(n, clone, id); r != nil {
		return r
	}
	var found, idle *Resource
	skipIdle := false
	for _, k := range clone.Children {
		nodes := k.Nodes(true)
		if len(nodes) > 0 {
			if nodes[0] != n {
				continue
			}
			found = k.Find(id, MatchClone)
			if found != nil {
				if len(found.ActiveOn) == 0 {
					break
				}
				found, skipIdle = nil, true
			}
			continue
		}
		if skipIdle || idle != nil || k.Is(Blocked) {
			continue
		}
		idle = k.Find(id, MatchClone)
		if idle != nil && idle.PendingNode != nil && idle.PendingNode != n {
			idle = nil
		}
	}
	if found == nil && !skipIdle {
		found = idle
	}
	if found != nil && !found.Is(NeedsFencing) && (!n.Online || n.Unclean) && !n.IsGuest() &&
		clone.CloneMax != len(c.Nodes) {
		found = nil
	}
	if found == nil {
		if k := c.addInstance(clone); k != nil {
			found = k.Find(id, MatchClone)
		}
	}
	return found
}

// applyState updates a resource and its node after the resource's history has been unpacked.
func (c *Cluster) applyState(r *Resource, n *Node, onFail OnFail) {
	active := r.Role > RoleStopped
	if r.Role != RoleUnknown {
		for i := r; i != nil; i = i.Parent {
			i.Probed.add(n)
			if i.Is(Unique) {
				break
			}
		}
	}
	// A lost remote node must also be fenced if it is the source of a migration that still needs its cleanup stop. The
	// migrated resource no longer counts as active on the source. Without this check, the lost node would look idle and
	// would not be fenced, although the cleanup stop can never run there. A lost cluster node needs no such check,
	// because it is always fenced.
	needsStop := active || n.IsRemote() && slices.Contains(r.DanglingMigrations, n) && c.IsRunByQuorate()
	if needsStop && !n.Online && !n.Maintenance && r.Is(Managed) {
		c.fenceLostNode(r, n)
	}
	if active && n.Maintenance && c.IsRunByQuorate() {
		// The node is in maintenance, so mark the resource as unmanaged now. If the resource stayed managed, its
		// failure would lead to a stop. On an offline node, that stop would cause the node to be fenced.
		r.Clear(Managed)
	}
	seen := onFail
	if n.Unclean && !c.mayRevokeFencing(n) {
		onFail = OnFailIgnore
	}
	c.applyOnFail(r, n, onFail, active)
	if r.Is(Failed | IsConnection) {
		if own := c.FindNode(r.ID); own != nil && own.Unclean {
			own.Seen = true
		}
	}
	switch {
	case active:
		c.addRunning(r, n, seen != OnFailIgnore)
		switch onFail {
		case OnFailIgnore:
		case OnFailDemote, OnFailBlock:
			r.Set(Failed)
		default:
			r.Set(Failed | StopIfFailed)
		}
	case strings.Contains(r.HistoryID, ":"):
		r.setHistoryID("")
	default:
		c.addIntent(Intent{Kind: IntentStopOptional, Rsc: r, Node: n})
	}
	if r.Role == RoleStopped && len(r.ActiveOn) > 0 && r.MigrationTarget != nil && r.MigrationSource == n {
		r.Role = RoleStarted
	}
}

// fenceLostNode fences a lost node on which the resource was active.
func (c *Cluster) fenceLostNode(r *Resource, n *Node) {
	reason := r.ID + " is thought to be active there"
	n.RemoteAbsent = false // the history shows an active resource, so the node is not known to be down
	switch {
	case n.IsGuest():
		r.Set(Failed | StopIfFailed)
	case !c.Options.FencingEnabled:
		return
	case n.IsRemote() && n.Connection != nil && !n.Connection.Is(Failed):
		n.Seen = false
		reason = r.ID + " is active there (fencing will be revoked if remote connection can be re-established elsewhere)"
	}
	c.FenceNode(n, reason, false)
}

// mayRevokeFencing reports whether n is an unclean remote node that the cluster might reconnect to instead of fencing
// it. Failures on an unclean node can normally be ignored, because fencing recovers the resources. On a node for which
// the result is true, failed resources must still be recovered, because the fencing might never happen. For
// compatibility, the result is always false for a CIB that comes from Pacemaker.
func (c *Cluster) mayRevokeFencing(n *Node) bool {
	return n.IsRemote() && !n.Seen && c.IsRunByQuorate()
}

// applyOnFail applies the on-fail policy for a failure of the resource on node n.
func (c *Cluster) applyOnFail(r *Resource, n *Node, onFail OnFail, active bool) {
	switch onFail {
	case OnFailDemote:
		r.Set(Failed)
		c.addIntent(Intent{Kind: IntentDemote, Rsc: r, Node: n})
	case OnFailFence:
		c.fenceAfterFailure(r, n)
	case OnFailStandby:
		n.Standby, n.StandbyOnFail = true, true
	case OnFailBlock:
		r.Clear(Managed)
		r.Set(Blocked)
	case OnFailBan:
		r.Ban(n, -Infinity, "an operation failed with on-fail=migrate")
	case OnFailStop:
		r.SetNextRole(RoleStopped, "on-fail=stop")
	case OnFailRestart:
		if active {
			r.Set(Failed | StopIfFailed)
			c.requestStop(r, n)
		}
	case OnFailRestartContainer:
		r.Set(Failed | StopIfFailed)
		switch {
		case r.Launcher != nil && (r.InBundle() || r.Is(Removed) && c.IsRunByQuorate()):
			// Postpone the container's stop until the container's own node is known. The container of a bundle replica
			// does not necessarily run on the same node as its connection. That also holds for a replica that was
			// removed from the configuration.
			c.stopNeeded = append([]*Resource{r.Launcher}, c.stopNeeded...)
		case r.Launcher != nil:
			c.requestStop(r.Launcher, n)
		case active:
			c.requestStop(r, n)
		}
	case OnFailResetRemote:
		c.resetRemote(r, n, active)
	}
}

func (c *Cluster) resetRemote(r *Resource, n *Node, active bool) {
	r.Set(Failed | StopIfFailed)
	if c.Options.FencingEnabled && r.Is(IsConnection) {
		if own := c.FindNode(r.ID); own.IsRemote() && !own.RemoteFenced {
			c.FenceNode(own, "remote connection is unrecoverable", false)
		}
	}
	if active {
		c.requestStop(r, n)
	}
	if r.ReconnectMS > 0 {
		r.SetNextRole(RoleStopped, "remote reset")
	}
}

// requestStop records an [Intent] to stop a resource on a node. If the stop cannot run because the
// node is offline, the node is marked for fencing.
func (c *Cluster) requestStop(r *Resource, n *Node) {
	c.addIntent(Intent{Kind: IntentStop, Rsc: r, Node: n})
	if !n.Online && (!n.IsGuest() || n.RemoteReset) && r.Is(Managed) && !n.Unclean {
		c.FenceNode(n, "stop is unrunnable", false)
	}
}

// addRunning records that a resource is active on a node.
func (c *Cluster) addRunning(r *Resource, n *Node, failed bool) {
	if slices.Contains(r.ActiveOn, n) {
		return
	}
	r.ActiveOn = append(r.ActiveOn, n)
	if r.Variant == Primitive {
		n.Running = append(n.Running, r)
		addPriority(r, n, failed)
		if n.Maintenance {
			r.Clear(Managed)
			r.Set(InMaintenance)
		}
	}
	if !r.Is(Managed) {
		r.Ban(n, Infinity, "an unmanaged resource stays on its current node")
		for p := r.Parent; p != nil; p = p.Parent {
			p.ActiveOn = append(p.ActiveOn, n)
		}
		return
	}
	if r.Variant == Primitive {
		if _, count := r.ActiveRequires(); count > 1 && !c.isOnlyMigrating(r) {
			handleMultiplyActive(r)
		}
	}
	if r.Parent != nil {
		c.addRunning(r.Parent, n, false)
	}
}

func handleMultiplyActive(r *Resource) {
	switch r.MultipleActive {
	case MultipleStop:
		r.banEverywhere("active on more than one node with multiple-active=stop_only")
	case MultipleBlock:
		r.Clear(Managed)
		r.Set(Blocked)
		p := r.Parent
		if p != nil && (p.Variant == Group || p.Variant == BundleVariant) && p.MultipleActive == MultipleBlock {
			for _, k := range p.Children {
				k.Clear(Managed)
				k.Set(Blocked)
			}
		}
	}
}

func addPriority(r *Resource, n *Node, failed bool) {
	if r.Priority == 0 || failed {
		return
	}
	p := int(r.Priority)
	if r.Role == RolePromoted {
		p++
	}
	n.Priority += p
	if n.IsGuest() {
		for _, h := range n.Connection.Launcher.ActiveOn {
			h.Priority += p
		}
	}
}

// failureTimeout returns the resource's failure timeout. Zero means that failures never expire.
func (h *entry) failureTimeout() time.Duration {
	return time.Duration(seconds(h.r.FailureTimeoutMS)) * time.Second
}
