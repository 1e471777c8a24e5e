// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// This file handles the target node of an unfinished migration. The resource may be active on
// the target even though the target's history does not show the resource as active.

// migrationsTo returns the IDs of the resources that might have migrated live to a target node, or that might
// still arrive there. The arguments are the status section and the target's node_state element.
//
// The function reads the histories of the other nodes, because the target has no record of a migration until
// migrate_from begins. The result is empty if the target has no history at all, as is the case after it has been
// fenced.
func migrationsTo(section, target *etree.Element) []string {
	if document.Child(target, "lrm") == nil {
		return nil
	}
	var ids []string
	name := document.Get(target, "uname")
	for source := range document.Children(section, "node_state") {
		for history := range document.Children(document.At(source, "lrm", "lrm_resources"), "lrm_resource") {
			to := document.ChildWith(history, "lrm_rsc_op", "operation", "migrate_to")
			if to != nil && strings.EqualFold(document.Get(to, "migrate_target"), name) && isUnsettled(history, to, target) {
				ids = append(ids, document.ID(history))
			}
		}
	}
	return ids
}

// MayHaveMigratedTo reports whether r is among the resources that [migrationsTo] returns for a node.
func (c *Cluster) MayHaveMigratedTo(r *Resource, n *Node) bool {
	return slices.Contains(migrationsTo(c.statusXML, c.states[n.Name]), r.ID)
}

// isUnsettled reports whether a migration might be unfinished. That is the case if the migrate_to is still the
// resource's last operation on the source, or if the migrate_to is newer than the resource's last operation on the
// target.
//
// To decide which operation is newer, the function uses the transition keys in the history entries if possible;
// see [NamesMigration] and [PrecedesMigration]. It compares timestamps only as a last resort, when different DCs
// requested the two operations.
func isUnsettled(onSource, to, target *etree.Element) bool {
	if LastOp(onSource) == to {
		return true
	}
	onTarget := document.ChildWith(document.At(target, "lrm", "lrm_resources"), "lrm_resource", "id", document.ID(onSource))
	last, from := LastOp(onTarget), document.ChildWith(onTarget, "lrm_rsc_op", "operation", "migrate_from")
	switch {
	case last == nil, NamesMigration(from, document.Get(to, "transition-key")):
		return false
	case PrecedesMigration(last, to):
		return true
	case sameTransition(last, to):
		// Within one transition, a probe of the target always runs before the migration.
		return isProbeEntry(last)
	}
	return NewerOp(last, to) < 0
}

// unpackUnseenArrivals marks resources as unprobed on a disconnected remote node if they might have migrated to
// that node. The remote node's own history might not show such a migration. The cluster node that hosts the
// connection writes this history, and that cluster node might have been lost before it learned of the migration.
//
// Call this function after determining whether the remote node is online, and before unpacking the remote node's
// history.
func (c *Cluster) unpackUnseenArrivals(n *Node, state *etree.Element) {
	if n.Online || !n.RemoteTracked || n.RemoteAbsent || n.RemoteFenced {
		return
	}
	for _, id := range migrationsTo(c.statusXML, state) {
		if !c.isProbedOn(id, n) || showsActive(c.History(n.Name, id)) {
			continue
		}
		n.unseenArrivals = append(n.unseenArrivals, id)
		if !slices.Contains(n.Unprobed, id) {
			n.Unprobed = append(n.Unprobed, id)
		}
		n.RemoteInUse, n.isKnownIdle = true, false
	}
}

// A pendingMigration is an unfinished migration to a remote or guest node. The migration is found while the
// history of its source node is read. At that point, it is not yet known whether the target node is online, so the
// migration is saved and processed later.
type pendingMigration struct {
	resource *Resource
	target   *Node
	// If ifDeparting is true, the resource is stopped on the target node only when that node is shutting down.
	ifDeparting bool
	// lostSource is the source node if it was lost while migrate_to was running.
	lostSource *Node
	// isHalfFinished is set if migrate_to has succeeded, and neither node has acted on the resource since.
	isHalfFinished bool
}

func (h *entry) isUnreadRemote(target *Node) bool {
	return target != nil && target.Remote && !target.unpacked && h.isRecordedByQuorate()
}

// stopOnMigrationTargets handles the unfinished migrations to remote and guest nodes. It requests a stop of each
// migrating resource on the target node, because the resource might have arrived there. A half-finished migration
// to a usable node continues instead.
func (c *Cluster) stopOnMigrationTargets() {
	for _, a := range c.pendingMigrations {
		if a.ifDeparting && (!a.target.Online || !a.target.Shutdown) {
			continue
		}
		if r := a.resource; a.isHalfFinished {
			if a.target.Online && !a.target.Unclean && !a.target.Shutdown {
				c.addRunning(r, a.target, false)
				continue
			}
			r.HandedFrom, r.HandedTo, r.MigrationSource, r.MigrationTarget = nil, nil, nil, nil
			r.Set(Failed | StopIfFailed)
			r.Clear(Migratable)
		}
		if a.target.Online || a.target.Unclean && !a.target.RemoteAbsent {
			c.requestStop(a.resource, a.target)
			if a.lostSource != nil {
				c.delayStopOnTarget(a.resource, a.lostSource, a.target)
			}
		}
	}
}

// delayStopOnTarget delays the stop of a migrating resource on the target node until the lost source node has been
// fenced.
func (c *Cluster) delayStopOnTarget(r *Resource, source, target *Node) {
	c.addIntent(Intent{Kind: IntentStop, Rsc: r, Node: target, AfterFencingOf: source})
}

// recoverFailedMigrations marks a resource as active and failed if a failed migrate_to might have left the
// resource on the target node. The resource stays failed until it has been stopped on the target. The function
// skips a resource that is already active according to the history of some node.
//
// Call this function only after all histories have been read. Otherwise, a stop in the history of the source node
// would clear the resource's Failed flag again.
func (c *Cluster) recoverFailedMigrations() {
	for _, r := range c.failedMigrations {
		if r.Role <= RoleStopped && c.IsRunByQuorate() {
			r.setActive()
			r.Set(Failed | StopIfFailed)
		}
	}
}

// isAbsentTarget reports whether the target of an unfinished migration is an offline cluster node that might still run
// the resource. Even a clean shutdown of the target does not rule that out. The target did not know of the resource,
// and so did not stop it. The result is false for a node that has no history, because such a node has already been
// fenced.
func (c *Cluster) isAbsentTarget(target *Node) bool {
	if target == nil || target.Remote || target.Online || !c.Options.FencingEnabled {
		return false
	}
	return document.Child(c.states[target.Name], "lrm") != nil
}

// secureAbsentTarget fences an offline cluster node to which a resource might have migrated. If the node is in
// maintenance, it is not fenced. Instead, the resource counts as active on that node, and therefore becomes
// unmanaged.
func (c *Cluster) secureAbsentTarget(r *Resource, target *Node) {
	switch {
	case !c.isAbsentTarget(target):
	case target.Maintenance:
		c.addRunning(r, target, false)
		c.heldMigrations = append(c.heldMigrations, r)
	case r.Is(Managed):
		c.FenceNode(target, r.ID+" may have migrated there", false)
	}
}

// activateHeldMigrations marks the resources in the heldMigrations field as active. It must be called after all histories
// have been read.
func (c *Cluster) activateHeldMigrations() {
	for _, r := range c.heldMigrations {
		if r.Role < RoleStarted {
			r.setActive()
		}
	}
}

// stopOnDepartingTarget requests a stop of the resource on the target of an unfinished migration, if the target is
// shutting down. The stop is needed even if a probe has found the resource stopped on the target, because the
// migration can still complete after the probe. Normally a later transition would stop the resource on the target.
// However, a node that is shutting down will have left the cluster before that transition runs.
func (h *entry) stopOnDepartingTarget(target *Node) {
	switch {
	case h.isUnreadRemote(target):
		h.c.pendingMigrations = append(h.c.pendingMigrations, pendingMigration{resource: h.r, target: target, ifDeparting: true})
	case target != nil && target.Online && target.Shutdown && h.isRecordedByQuorate():
		h.c.requestStop(h.r, target)
	default:
		return
	}
	h.r.FailedSource, h.r.FailedTarget = h.n, target
}
