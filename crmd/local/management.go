// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine/status"
)

// A node whose CIB daemon is unusable withdraws from the cluster; see [Node.Withdraw]. As an exception, the node
// stays if all the resources that might be active on it are unmanaged. Without a CIB, the node cannot see
// maintenance begin or end, so the DC tells the node which resources are managed.

// ReportManagement tells node n which of its possibly active resources are managed. The argument "held" lists
// those resources. The message also has a flag that is set if the DC is waiting for the result of an action on n.
// Call this method only on the DC, and only if the DC's own CIB is current.
func (l *Node) ReportManagement(n *peer.Node, held []wire.HeldResource, isAwaited bool) {
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall, LocationOnly: true})
	if err != nil {
		return
	}
	held = withShownResources(held, l.NodeState(n.UUID()))
	unmanaged := l.findUnmanaged(c, n.UUID(), n.Name, held)
	m := l.managementOf(c, n.UUID(), n.Name)
	m.To, m.Awaited = n.Member, isAwaited
	for _, r := range held {
		if unmanaged[r.ID] {
			m.Unmanaged = append(m.Unmanaged, r.ID)
		} else {
			m.Managed = append(m.Managed, r.ID)
		}
	}
	l.Send(&wire.Message{Management: m})
}

// withShownResources merges two lists of a node's resources. The argument "held" lists the resources that the node has
// reported as possibly active. The function adds the resources that the node's node_state element shows as active. The
// node_state element can show more resources than the node has reported if the node was unable to record a stop in the
// CIB.
func withShownResources(held []wire.HeldResource, state *etree.Element) []wire.HeldResource {
	held = slices.Clone(held)
	for r := range document.All(state, "lrm_resource") {
		id := document.ID(r)
		if history.MayRun(r) && !slices.ContainsFunc(held, func(h wire.HeldResource) bool { return h.ID == id }) {
			held = append(held, wire.HeldResource{ID: id, Agent: history.AgentOf(r)})
		}
	}
	return held
}

// OnManagement stores a report in which the DC lists this node's managed and unmanaged resources.
//
// If the node has already begun to stop its resources, the report can only add resources to be stopped. By then the
// node is about to leave, and the other nodes are going to start every resource that has been managed since.
func (l *Node) OnManagement(from messaging.MemberID, m *wire.Management) {
	switch {
	case from != l.DC || m.To != l.Member:
	case !l.withdrawing:
		l.management = m
		l.unmanaged.recent = l.unmanaged.recent || m.AnyUnmanaged
	default:
		merged := *l.withdrawalSettings()
		isManaged := func(id string) bool { return slices.Contains(m.Managed, id) }
		merged.Managed = slices.Concat(slices.DeleteFunc(slices.Clone(merged.Managed), isManaged), m.Managed)
		merged.Unmanaged = slices.DeleteFunc(slices.Clone(merged.Unmanaged), isManaged)
		l.management = &merged
		l.findExemptions()
		if !l.leaving {
			l.stopNext()
		}
	}
}

// ForgetManagement discards the DC's report. Call it when this node can read the CIB again.
func (l *Node) ForgetManagement() { l.management = nil }

// withdrawalSettings returns the settings that decide how this node withdraws. The DC's report takes precedence over this
// node's copy of the CIB.
func (l *Node) withdrawalSettings() *wire.Management {
	if l.management != nil {
		return l.management
	}
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall, LocationOnly: true})
	if err != nil {
		return &wire.Management{Fencing: l.Options.Bool("stonith-enabled")}
	}
	return l.managementOf(c, l.uuid, l.name)
}

// managementOf returns a report for the given node that does not list any resources yet.
func (l *Node) managementOf(c *status.Cluster, uuid, name string) *wire.Management {
	return &wire.Management{
		AnyUnmanaged: l.mayHaveUnmanaged(),
		Maintenance:  l.isInMaintenance(c, uuid, name),
		Fencing:      l.Options.Bool("stonith-enabled"),
	}
}

// noteManaged records in the history whether each of the given resources is managed; see
// [history.Node.SetManaged]. A resource counts as unmanaged if it is in maintenance or is not configured.
func (l *machine) noteManaged(ids []string) {
	if l.Root == nil {
		return
	}
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall, LocationOnly: true})
	if err != nil {
		return
	}
	maintenance := l.isInMaintenance(c, l.uuid, l.name) || l.inheritsMaintenance()
	for _, id := range ids {
		conf := findConfigured(c, id)
		l.history.SetManaged(id, !maintenance && conf != nil && conf.Is(status.Managed))
	}
}

// isInMaintenance reports whether the whole cluster or the given node is in maintenance.
func (l *machine) isInMaintenance(c *status.Cluster, uuid, name string) bool {
	return l.Options.Bool("maintenance-mode") || l.hasMaintenanceAttr(c, uuid, name)
}

// inheritsMaintenance reports whether the scheduler treats this machine as being in maintenance. A remote or guest
// node also counts as being in maintenance if its connection resource is unmanaged. Whether the connection
// resource is unmanaged can depend on the cluster node that runs it.
func (l *machine) inheritsMaintenance() bool {
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall})
	if err != nil {
		return false
	}
	node := c.FindNode(l.name)
	return node != nil && node.Maintenance
}
