// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/lrmd/certificate"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// A certifier attaches a certificate to each start and promotion. The certificate is the
// evidence that the action is safe.
type certifier struct {
	*view.Cluster
	writer certificateWriter

	cached   *status.Cluster // the CIB as the scheduler reads it, or nil
	cachedAt cib.Version
}

// certificateWriter lists the methods of the CIB [writer] that a [certifier] calls.
type certificateWriter interface {
	isErasing(uuid string) bool
}

// withCertificate returns the action with a certificate attached. The certificate is
// the evidence that the action is safe.
func (ce *certifier) withCertificate(a graph.Action) graph.Action {
	if !a.NeedsCertificate() {
		return a
	}
	ground := ce.inactiveEvidence
	if a.Operation == "promote" {
		ground = ce.unpromotedEvidence
	}
	c := certificate.Certificate{Resource: a.Primitive.ID}
	for state := range document.Children(document.Section(ce.Root, "status"), "node_state") {
		if document.ID(state) != a.OnNodeUUID {
			kind, evidence := ground(c.Resource, state)
			c.Grounds = append(c.Grounds, certificate.Ground{Node: document.Get(state, "uname"), Kind: kind, Evidence: evidence})
		}
	}
	for _, n := range ce.Peers.All() {
		if n.Name != "" && ce.NodeState(n.UUID()) == nil {
			c.Grounds = append(c.Grounds, certificate.Ground{Node: n.Name, Kind: certificate.NeverRan})
		}
	}
	a.Attributes = append(slices.Clip(a.Attributes), graph.Attr{Name: certificate.Param, Value: c.String()})
	return a
}

// inactiveEvidence returns the evidence that a resource does not run on a node.
func (ce *certifier) inactiveEvidence(rsc string, state *etree.Element) (certificate.Kind, string) {
	uuid, name := document.ID(state), document.Get(state, "uname")
	records, n := view.HistoryIn(state, rsc), ce.Peers.ByUUID(uuid)
	last, isInactive := history.Last(records), !history.MayRun(records)
	if migration := ce.findMigrationTo(rsc, uuid, name, last); migration != nil {
		return certificate.MayRun, document.Get(migration, "operation_key")
	}
	switch {
	case ce.writer.isErasing(uuid), last == nil && ce.Nodes.Get(uuid).IsFenced():
		return certificate.Fenced, ce.Nodes.Get(uuid).Report().Event.ID
	case isInactive && (last == nil || history.IsPending(last)):
		return certificate.NeverRan, ""
	case isInactive && document.Get(last, "operation") == "monitor":
		return certificate.Probed, document.Get(last, "call-id")
	case isInactive, history.IsHandover(last):
		// A resource counts as stopped on the source of a migration, even if the resource still runs there.
		// Otherwise the migrate_from operation on the target would be refused as unsafe.
		return certificate.Stopped, document.Get(last, "call-id")
	case n != nil && !n.Online() && !ce.Options.Bool("stonith-enabled") && isolationWaitLeft(ce.Cluster) == 0:
		return certificate.LeaseExpired, ""
	case ce.allowsStartWithoutStop(rsc, name):
		return certificate.Waived, ""
	}
	return certificate.MayRun, document.Get(last, "operation_key")
}

// allowsStartWithoutStop reports whether the configuration allows a resource to start on another node even though
// the CIB records no stop on the given node.
func (ce *certifier) allowsStartWithoutStop(rsc, node string) bool {
	c := ce.clusterState()
	if c == nil {
		return false
	}
	r, n := c.FindResource(rsc, status.MatchHistory), c.FindNode(node)
	return r == nil || !slices.Contains(r.ActiveOn, n) || (n.Unclean || !n.Online) && !r.Is(status.NeedsFencing)
}

// clusterState returns the CIB as the scheduler reads it, or nil if it cannot be read.
func (ce *certifier) clusterState() *status.Cluster {
	if ce.cached == nil || ce.cachedAt != ce.Version {
		c, err := status.Unpack(ce.Root, status.Settings{Now: ce.Now.Wall})
		if err != nil {
			return nil
		}
		ce.cached, ce.cachedAt = c, ce.Version
	}
	return ce.cached
}

// unpromotedEvidence returns the evidence that no instance of a resource is promoted on a node.
func (ce *certifier) unpromotedEvidence(rsc string, state *etree.Element) (certificate.Kind, string) {
	uuid, name := document.ID(state), document.Get(state, "uname")
	for instance := range document.All(state, "lrm_resource") {
		last := history.Last(instance)
		if status.StripInstance(document.ID(instance)) != status.StripInstance(rsc) || !history.MayBePromoted(last) {
			continue
		}
		if ce.writer.isErasing(uuid) {
			return certificate.Fenced, ""
		}
		if ce.allowsPromotion(rsc, name, last) {
			return certificate.Waived, ""
		}
		return certificate.MayRun, document.Get(last, "operation_key")
	}
	return certificate.Unpromoted, ""
}

// allowsPromotion reports whether a resource may be promoted on another node. It is called when the operation record
// "last" suggests that the resource is still promoted on the given node. The result is false if the given node is
// online and the record leaves the role uncertain. Otherwise the result depends on the role that the scheduler computes
// for the resource on that node.
func (ce *certifier) allowsPromotion(rsc, node string, last *etree.Element) bool {
	c := ce.clusterState()
	if c == nil {
		return false
	}
	n := c.FindNode(node)
	if n == nil {
		return true
	}
	if n.Online && !n.Unclean && leavesRoleOpen(c, n, rsc, last) {
		return false
	}
	return !slices.ContainsFunc(n.Running, func(r *status.Resource) bool {
		guarded := n.Online && !n.Unclean || r.Is(status.NeedsFencing)
		return status.StripInstance(r.ID) == status.StripInstance(rsc) && r.Role == status.RolePromoted && guarded
	})
}

// leavesRoleOpen reports whether the role of a resource is uncertain after the given
// operation. That is the case if:
//   - the operation is pending,
//   - a promotion has failed, or
//   - a demotion, or a stop that ran instead of a demotion, has failed and does not have
//     on-fail=ignore.
func leavesRoleOpen(c *status.Cluster, n *status.Node, rsc string, last *etree.Element) bool {
	id := status.StripInstance(rsc)
	switch task := document.Get(last, "operation"); {
	case history.IsPending(last):
		return true
	case task == "promote":
		return document.Get(last, "rc-code") != "0"
	case task == "stop":
		return slices.ContainsFunc(n.Running, func(r *status.Resource) bool { return status.StripInstance(r.ID) == id })
	case task == "demote":
		return !slices.ContainsFunc(n.Running, func(r *status.Resource) bool {
			meta := c.OpMeta(r, n, task, 0, r.Operation(task, 0, true))
			return status.StripInstance(r.ID) == id && c.OnFailOf(r, task, 0, meta) == status.OnFailIgnore
		})
	}
	return false
}

// findMigrationTo returns the record of a migration that may have brought a resource to the given online node. A
// migration counts only if it is newer than lastRecord, the node's last operation on the resource.
func (ce *certifier) findMigrationTo(rsc, uuid, name string, lastRecord *etree.Element) *etree.Element {
	if lastRecord == nil {
		return nil
	}
	last, err := graph.ParseKey(document.Get(lastRecord, "transition-key"))
	if err != nil {
		return nil
	}
	if n := ce.Peers.ByUUID(uuid); (n == nil || !n.Online()) && len(ce.Holders(name)) == 0 {
		return nil
	}
	for state := range document.Children(document.Section(ce.Root, "status"), "node_state") {
		record := document.ChildWith(view.HistoryIn(state, rsc), "lrm_rsc_op", "id", rsc+"_migrate_to_0")
		key, err := graph.ParseKey(document.Get(record, "transition-key"))
		if err == nil && document.Get(record, "migrate_target") == name && key.UUID == last.UUID &&
			key.TransitionID > last.TransitionID {
			return record
		}
	}
	return nil
}

// dropCache frees the cached cluster state.
func (ce *certifier) dropCache() { ce.cached = nil }
