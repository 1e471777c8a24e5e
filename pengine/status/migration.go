// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// migrationNodes returns the names of the source and target nodes from a migration's history entry. It also
// verifies that the entry is in the history of the correct node.
//
// The argument is the attribute that must name the node whose history contains the entry. Pass "migrate_source"
// for a migrate_to entry and "migrate_target" for a migrate_from entry.
func (h *entry) migrationNodes(mine string) (source, target string, ok bool) {
	source, ok1 := document.Lookup(h.xml, "migrate_source")
	target, ok2 := document.Lookup(h.xml, "migrate_target")
	if !ok1 || !ok2 {
		h.c.errorf("ignoring resource history entry %s without migrate_source and migrate_target", h.id)
		return "", "", false
	}
	if !strings.EqualFold(document.Get(h.xml, mine), h.n.Name) {
		h.c.errorf("ignoring resource history entry %s because its %s is not %s", h.id, mine, h.n.Name)
		return "", "", false
	}
	return source, target, true
}

// handlePendingMigrateTo handles a pending migrate_to, during which the resource may become
// active on the target at any time.
func (h *entry) handlePendingMigrateTo() {
	target := h.c.FindNode(document.Get(h.xml, "migrate_target"))
	switch {
	case target == nil:
	case h.n.Unclean && h.r.Is(IsConnection) && h.isRecordedByQuorate():
		// Do not request a stop on the migration's target. For a connection resource, migrate_to does nothing on
		// the target, so there is nothing to clean up. Moreover, the target might already host a new connection,
		// and a stop would close that connection.
	case h.n.Unclean && h.isUnreadRemote(target):
		h.r.FailedSource, h.r.FailedTarget = h.n, target
		h.c.pendingMigrations = append(h.c.pendingMigrations, pendingMigration{resource: h.r, target: target, lostSource: h.n})
	case h.n.Unclean:
		h.c.requestStop(h.r, target)
		if h.isRecordedByQuorate() {
			h.c.delayStopOnTarget(h.r, h.n, target)
		}
		h.n.MigratingTo = append(h.n.MigratingTo, target)
	case h.n.Online:
		target.MigrationPending = true
	}
}

// handleMigrateToSuccess determines the state of a migration whose migrate_to has succeeded.
func (h *entry) handleMigrateToSuccess() {
	source, target, ok := h.migrationNodes("migrate_source")
	if !ok {
		return
	}
	c, r := h.c, h.r
	sourceNewer := h.changedAfter(source, h.xml)
	if sourceNewer && h.isNamedOn(target) {
		return // both nodes have run newer operations, so their own histories show the resource's state
	}
	rc, status := ExitOK, ExecPending
	from := h.findMigrateFrom(source, target, -1)
	if from != nil {
		if sourceNewer {
			return
		}
		rc, status = ExitCode(intAttr(from, "rc-code", 0)), ExecStatus(intAttr(from, "op-status", -1))
	}
	targetNewer := h.hasTargetActed(source, target, from)
	if sourceNewer && targetNewer || from == nil && h.isMigrationObsolete(source, target, targetNewer) {
		return
	}
	if rc == ExitOK && status == ExecDone {
		h.leaveSource()
		return
	}
	r.Role = RoleStarted
	t := c.FindNode(target)
	if !sourceNewer {
		r.UnfinishedOn = append(r.UnfinishedOn, h.n)
	}
	isUndisturbed := from == nil && !sourceNewer && !targetNewer && h.n.Online
	if isUndisturbed && h.isUnreadRemote(t) && !t.IsGuest() && !h.isUnknownOn(target) {
		// The migration can be finished if the remote target turns out to be online, as it can with a cluster node. A guest is
		// excluded, because the same transition might restart it.
		h.markHalfFinished(t)
		c.pendingMigrations = append(c.pendingMigrations, pendingMigration{resource: r, target: t, isHalfFinished: true})
		return
	}
	// The migration is over if the source node has run a newer operation on the resource. If, in addition, the
	// target node has no history for the resource, no special handling is needed, because the target will be
	// probed.
	if !targetNewer && h.isUnreadRemote(t) && (!sourceNewer || !h.isUnknownOn(target)) {
		c.pendingMigrations = append(c.pendingMigrations, pendingMigration{resource: r, target: t})
	}
	if !targetNewer && (!sourceNewer || !h.isUnknownOn(target)) && h.isRecordedByQuorate() {
		c.secureAbsentTarget(r, t)
	}
	activeOnTarget := !targetNewer && t != nil && t.Online
	if status != ExecPending {
		if activeOnTarget {
			c.addRunning(r, t, true)
		} else {
			r.Set(Failed | StopIfFailed)
			r.Clear(Migratable)
		}
		return
	}
	// Do not wait for a probe on the target if a connection resource is half migrated. The
	// target does not connect until migrate_from runs, so the connection cannot be active
	// there yet.
	isHandover := r.Is(IsConnection) && from == nil && !sourceNewer && h.isRecordedByQuorate()
	if t != nil && t.Online && h.isUnknownOn(target) && !isHandover {
		// The resource has left the source node, and its state on the target node is unknown,
		// so schedule a recovery. The recovery is harmless if the resource has in fact
		// arrived. In that case, the probe on the target finds the resource running, which
		// aborts the transition before the resource is stopped.
		if from == nil && !sourceNewer && h.isRecordedByQuorate() {
			r.Set(Failed | StopIfFailed)
			r.Clear(Migratable)
			h.stopOnDepartingTarget(t)
		}
		return
	}
	if activeOnTarget {
		c.addRunning(r, t, false)
		h.markHalfFinished(t)
	} else if !sourceNewer {
		r.Set(Failed | StopIfFailed)
		r.Clear(Migratable)
	}
}

// markHalfFinished records that a migration to the target still lacks its migrate_from.
func (h *entry) markHalfFinished(target *Node) {
	r := h.r
	r.HandedFrom, r.HandedTo, r.UnfinishedOn = h.n, target, append(r.UnfinishedOn, target)
	if h.n.Online {
		r.MigrationTarget, r.MigrationSource = target, h.n
	}
}

// isOnlyMigrating reports whether a resource's only active nodes are the source and target of a half-finished
// migration. Only one copy is really running in that case, so the multiple-active policy does not apply. Pacemaker
// applies the policy anyway, so the result is always false for a CIB that comes from Pacemaker.
func (c *Cluster) isOnlyMigrating(r *Resource) bool {
	isThird := func(n *Node) bool { return n != r.MigrationSource && n != r.MigrationTarget }
	return !slices.ContainsFunc(r.ActiveOn, isThird) && c.IsRunByQuorate()
}

// wasLostAfterMigration reports whether the resource had already migrated away from the unclean node n before n was
// lost. If so, the resource no longer runs on n. It detects only the case in which n was lost during the cleanup stop
// after a successful migration. That pending stop is then the last entry in the sorted history of n.
//
// The pending stop alone proves nothing. The resource might have returned to n after the
// migration, and the stop's entry would have overwritten the entry of that start. One of the
// following must therefore also hold:
//
//   - The stop, the migrate_to and the migrate_from all belong to one transition.
//   - The resource has been running on the target ever since the migration. This
//     does not count for a clone, whose instances share one history, or for a
//     resource that may start without waiting for fencing.
func (c *Cluster) wasLostAfterMigration(r *Resource, n *Node, ops []*etree.Element) bool {
	if !n.Unclean || len(ops) == 0 {
		return false
	}
	stop := ops[len(ops)-1]
	if !isPendingEntry(stop) || document.Get(stop, "operation") != "stop" || !c.IsRunByQuorate() {
		return false
	}
	id := document.ID(stop.Parent())
	to := c.findUniqueOp(id, "migrate_to", n.Name, "", ExitOK)
	if to == nil {
		return false
	}
	from := c.findUniqueOp(id, "migrate_from", document.Get(to, "migrate_target"), n.Name, ExitOK)
	if from == nil {
		return false
	}
	if sameTransition(to, stop) && sameTransition(from, to) {
		return true
	}
	isExclusive := r.Is(NeedsFencing) && c.Options.FencingEnabled && r.Top(false).Variant != Clone
	return isExclusive && !hasChangeAfter(from, nil) && !hasChangeAfter(to, stop)
}

// leaveSource updates the resource's state on the source node after both migrate_to and migrate_from have
// succeeded. Normally the resource still has to be stopped on the source to clean up.
//
// If the source has shut down, that stop is skipped, because it would cause the source to be fenced. Instead, the
// resource's history on the source is deleted. Keeping that history would be unsafe. If the target's history were
// erased later, the migrate_to on the source would look like an unfinished migration.
func (h *entry) leaveSource() {
	r, n := h.r, h.n
	r.Role = RoleStopped
	if !n.Online && !n.Unclean && n.Expected == "down" && h.isRecordedByQuorate() && h.isLatest() {
		h.c.addIntent(Intent{Kind: IntentDeleteHistory, Rsc: r, Node: n})
		return
	}
	r.DanglingMigrations = append([]*Node{n}, r.DanglingMigrations...)
	if h.isRecordedByQuorate() {
		target := h.c.FindNode(document.Get(h.xml, "migrate_target"))
		h.c.arrivals = append(h.c.arrivals, arrival{r: r, source: n, target: target})
	}
}

func (h *entry) handleMigrateToFailure() {
	source, target, ok := h.migrationNodes("migrate_source")
	if !ok {
		return
	}
	r := h.r
	r.Role = RoleStarted
	from := h.findMigrateFrom(source, target, ExitOK)
	t, known := h.c.FindNode(target), !h.isUnknownOn(target)
	sourceNewer, targetNewer := h.changedAfter(source, h.xml), h.hasTargetActed(source, target, from)
	isOpen := t != nil && MayStillMigrate(h.xml.Parent(), h.xml)
	if sourceNewer && !isOpen && h.isRecordedByQuorate() && isKnownOnlyFromProbe(h.c.History(target, h.historyID())) {
		return // The migration is over, and the target's own history shows what runs there.
	}
	if !targetNewer && (!sourceNewer || known) && h.isRecordedByQuorate() {
		h.c.secureAbsentTarget(r, t)
	}
	if isOpen {
		h.n.MigratingTo = append(h.n.MigratingTo, t)
	}
	if known && !targetNewer {
		r.FailedSource, r.FailedTarget = h.n, t
		if t != nil && t.Online {
			h.c.addRunning(r, t, false)
			h.c.failedMigrations = append(h.c.failedMigrations, r)
		} else if h.isUnreadRemote(t) {
			h.c.pendingMigrations = append(h.c.pendingMigrations, pendingMigration{resource: r, target: t})
		}
	} else if !sourceNewer {
		r.DanglingMigrations = append([]*Node{h.n}, r.DanglingMigrations...)
	}
	if !known && !sourceNewer || isOpen {
		h.stopOnDepartingTarget(t)
	}
}

func (h *entry) handleMigrateFromFailure() {
	source, target, ok := h.migrationNodes("migrate_target")
	if !ok {
		return
	}
	r := h.r
	r.Role = RoleStarted
	to := h.c.findUniqueOp(h.historyID(), "migrate_to", source, target, ExitOK)
	if !h.isUnknownOn(source) && !h.newerStateAfterMigrate(source, to, h.xml) {
		if s := h.c.FindNode(source); s != nil && s.Online {
			h.c.addRunning(r, s, true)
			r.FailedSource, r.FailedTarget = s, h.n
		}
	}
}

// migratingInstance returns the instance of an anonymous clone that is migrating to or from node n, or nil. The
// instance is found only under two conditions. A probe must have found the instance running on the migration's
// target. In addition, the history of the other node in the migration must already have been unpacked.
//
// The histories of the source and the target describe the same running service, so both must be assigned to the
// same instance. If they were assigned to two instances, the scheduler would stop one of those instances as
// surplus.
func (c *Cluster) migratingInstance(n *Node, clone *Resource, id string) *Resource {
	isFound := func(source, target *Node) bool {
		to := document.ChildWith(c.History(source.Name, id), "lrm_rsc_op", "operation", "migrate_to")
		return document.Get(to, SequenceAttr) != "" && c.FindNode(document.Get(to, "migrate_target")) == target &&
			!isPendingEntry(to) && !hasChangeAfter(to, nil) && isKnownOnlyFromProbe(c.History(target.Name, id))
	}
	for _, k := range clone.Children {
		r := k.Find(id, MatchClone)
		if r == nil || !r.Is(Migratable) && r.HandedTo == nil && r.FailedTarget == nil {
			continue
		}
		if slices.ContainsFunc(r.ActiveOn, func(other *Node) bool { return other != n && (isFound(other, n) || isFound(n, other)) }) {
			return r
		}
	}
	return nil
}
