// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// This file deals with the target of an unfinished migration. The resource may be active there although that node's
// history does not show it.

// MigrationsTo returns the resources that a live migration may have brought to a node, or may still bring. The
// arguments are the status section and the node's node_state element. It reads the other nodes' histories, because the
// target has no record of the migration until migrate_from begins. It returns nothing for a node without a history, such
// as a fenced one.
func MigrationsTo(section, target *etree.Element) []string {
	if document.Child(target, "lrm") == nil {
		return nil
	}
	var ids []string
	name := document.Get(target, "uname")
	for source := range document.Children(section, "node_state") {
		for pair := range strings.FieldsSeq(document.Get(source, UnprobedMigrationsAttr)) {
			if id, ok := strings.CutSuffix(pair, "="+name); ok {
				ids = append(ids, id)
			}
		}
		for history := range document.Children(document.At(source, "lrm", "lrm_resources"), "lrm_resource") {
			to := document.ChildWith(history, "lrm_rsc_op", "operation", "migrate_to")
			if to != nil && strings.EqualFold(document.Get(to, "migrate_target"), name) && isUnsettled(history, to, target) {
				ids = append(ids, document.ID(history))
			}
		}
	}
	return ids
}

// isUnsettled reports whether a migration may be unfinished. That is the case if migrate_to is still the resource's
// last operation on the source, or if its last operation on the target is older than the migrate_to. The two nodes'
// timestamps decide only if different DCs requested the operations, and the recorded transition keys do not give their
// order; see [NamesMigration] and [PrecedesMigration].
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
		return isProbeEntry(last) // A transition probes the target before it begins the migration.
	}
	return NewerOp(last, to) < 0
}

// unpackUnseenArrivals marks the resources that may have migrated to a remote node while no connection was working. The
// node's own records cannot show that, because the cluster node that holds the connection writes them, and may have
// been lost before it learned of the migration. Call it when it is known whether the node is online, and before the
// node's history is unpacked.
func (c *Cluster) unpackUnseenArrivals(n *Node, state *etree.Element) {
	if n.Online || !n.RemoteTracked || n.RemoteAbsent || n.RemoteFenced {
		return
	}
	for _, id := range MigrationsTo(c.statusXML, state) {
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

// A pendingMigration is an unfinished migration to a remote or guest node. It is saved for later
// processing, because whether the target is online becomes known only after the source's
// history has been read.
type pendingMigration struct {
	resource *Resource
	target   *Node
	// ifDeparting is set if the resource needs a stop on the target only in case that node is shutting down.
	ifDeparting bool
}

func (h *entry) isUnreadRemote(target *Node) bool {
	return target != nil && target.Remote && !target.unpacked && h.isRecordedByQuorate()
}

// stopOnMigrationTargets stops resources on the remote nodes that an unfinished migration may
// have reached.
func (c *Cluster) stopOnMigrationTargets() {
	for _, a := range c.pendingMigrations {
		if a.ifDeparting && (!a.target.Online || !a.target.Shutdown) {
			continue
		}
		if a.target.Online || a.target.Unclean && !a.target.RemoteAbsent {
			c.requestStop(a.resource, a.target)
		}
	}
}

// recoverFailedMigrations handles the resources whose migrate_to has failed. It marks each as failed until the
// resource has been stopped on the migration's target. Call it after all histories have been read, because reading a
// stop on the source would clear the mark. It leaves a resource alone if some node's own history shows it as active.
func (c *Cluster) recoverFailedMigrations() {
	for _, r := range c.failedMigrations {
		if r.Role <= RoleStopped && c.IsRunByQuorate() {
			r.setActive()
			r.Set(Failed | StopIfFailed)
		}
	}
}

// isAbsentTarget reports whether the target of an unfinished migration is a cluster node that has left and may still run
// the resource. A clean shutdown does not prove that the resource is stopped, because the node did not know about the
// resource. A node without a history has already been fenced.
func (c *Cluster) isAbsentTarget(target *Node) bool {
	if target == nil || target.Remote || target.Online || !c.Options.FencingEnabled {
		return false
	}
	return document.Child(document.ChildWith(c.statusXML, "node_state", "uname", target.Name), "lrm") != nil
}

// secureAbsentTarget fences an offline cluster node if a migration may have brought a resource to it. If the node is in
// maintenance, the resource counts as active there instead, which makes it unmanaged.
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

// secureUnprobedTargets handles the offline targets of interrupted migrations. It finds them in
// [UnprobedMigrationsAttr], because the source node's history of the migration has been erased. It also marks the
// resources in heldMigrations as active, so call it after all histories have been read.
func (c *Cluster) secureUnprobedTargets() {
	for state := range document.Children(c.statusXML, "node_state") {
		for pair := range strings.FieldsSeq(document.Get(state, UnprobedMigrationsAttr)) {
			id, name, _ := strings.Cut(pair, "=")
			r, target := c.FindResource(StripInstance(id), MatchBasename), c.FindNode(name)
			if r != nil && c.isAbsentTarget(target) && target.Maintenance {
				r = c.resourceOfHistory(target, id) // Only the clone instance that has migrated counts as active there.
			}
			if r != nil {
				c.secureAbsentTarget(r, target)
			}
		}
	}
	for _, r := range c.heldMigrations {
		if r.Role < RoleStarted {
			r.setActive()
		}
	}
}

// stopOnDepartingTarget stops the resource on the target of an unfinished migration if that node is shutting down. A probe
// that finds nothing does not end the migration. Normally a later plan deals with the target, but this node would be gone
// by then.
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
