// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"cmp"
	"maps"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/activelist"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
)

// This file tracks which resources are active, even after their operation history has been deleted.

// Instance returns the agent and parameters that a resource may be running with. It returns
// false if the resource is not known to have been started or found on this node.
func (n *Node) Instance(id string) (lrmd.Instance, bool) {
	i := n.instances[id]
	return i, i.Known()
}

// ObserveInstance applies a result to the resource's entry in the list of instances, without adding the result to
// the history. This keeps the list consistent with the executor's own list, to which the executor has applied the
// same result.
func (n *Node) ObserveInstance(res lrmd.Result) { n.instances.Observe(res) }

// ExpectArrival notes that a live migration to this node has been ordered. After this call, [Node.ActiveList]
// includes the resource, although the resource has not been seen active on this node yet. Until the resource has
// been seen active, even a stop does not remove it from the list, because the migration can complete after the
// stop.
func (n *Node) ExpectArrival(migrateTo lrmd.Op) {
	id := migrateTo.Resource
	n.arriving[id] = lrmd.Instance{Resource: id, Agent: migrateTo.Agent, Params: InstanceParams(migrateTo.Params)}
}

// Arrival returns the agent and parameters of a migration that might have brought a resource to this node. It
// returns false if the resource has been stopped or seen active on this node after the migration was ordered.
func (n *Node) Arrival(id string) (lrmd.Instance, bool) {
	i := n.arriving[id]
	return i, i.Known()
}

// ExpectsArrival reports whether a migration of the resource to this node was ordered, and the resource has not
// been seen active on this node afterward.
func (n *Node) ExpectsArrival(id string) bool {
	_, ok := n.arriving[id]
	return ok
}

// WasArrivalStopped reports whether a migration of the resource to this node was ordered, and the resource was
// then stopped on this node before it was ever seen active here.
func (n *Node) WasArrivalStopped(id string) bool {
	return n.ExpectsArrival(id) && !n.arriving[id].Known()
}

// ActiveList lists the resources that may be active on this node. The result has the format of [activelist.Attr]. The
// arguments name resources to leave out. An entry has no agent if the resource is only suspected to be active, for
// example because an older release has left it running.
//
// A failed probe alone does not put a resource on the list. If it did, an administrator could not get rid of the
// probe failure by setting resource-discovery=never and running a cleanup.
func (n *Node) ActiveList(except ...string) string {
	var list []activelist.Entry
	ids := slices.AppendSeq(slices.Collect(maps.Keys(n.instances)), maps.Keys(n.arriving))
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		if i := n.instances[id]; i.Failed && !i.Known() || i.Disowned || slices.Contains(except, id) {
			continue
		}
		a := n.instances[id].Agent
		e := activelist.Entry{ID: id, Class: a.Class, Provider: a.Provider, Type: a.Type}
		if i := n.instances[id]; i.Known() && i.Promoted {
			e.Role = activelist.Promoted
		}
		for _, r := range []*Resource{n.resources[id], n.unconfirmed[id]} {
			if r != nil && a.IsConnection() {
				e.Container = cmp.Or(e.Container, r.Container())
			}
		}
		list = append(list, e)
	}
	return activelist.Format(list)
}

// Suspect records that a resource may be active. It does nothing if this node has operation history for the resource.
func (n *Node) Suspect(id string) {
	if n.resources[id] == nil {
		n.instances.Suspect(id)
	}
}

// InheritRole makes a resource count as promoted if a node_state element shows that the resource might be
// promoted. The method is meant for a caller that writes a record on behalf of another node, and that does not
// have the other node's history.
func (n *Node) InheritRole(id string, state *etree.Element) {
	lrm := document.Child(state, "lrm")
	isListed := slices.ContainsFunc(activelist.Parse(document.Get(lrm, activelist.Attr)), func(e activelist.Entry) bool {
		return e.ID == id && e.Role == activelist.Promoted
	})
	// The list of active resources in the CIB is not updated when results arrive, so use that list only if the
	// resource has no completed operation.
	last := Last(document.ChildWith(document.Child(lrm, "lrm_resources"), "lrm_resource", "id", id))
	if MayBePromoted(last) || isListed && (last == nil || IsPending(last)) {
		n.instances[id] = lrmd.Instance{Resource: id, Promoted: true}
	}
}

// copyInstance sets r.Started and r.StartedBy to the parameters and agent that the resource may be running with.
func (n *Node) copyInstance(r *Resource) {
	i := n.instances[r.ID]
	r.Started, r.StartedBy = i.Params, i.Agent
}

// Forget deletes the operation history of a resource. If the last operation was a failed stop, the resource counts
// as inactive from then on. The promoted role is kept, however: a promoted instance still counts as promoted if
// its next probe or stop fails too.
func (n *Node) Forget(id string) {
	if r := n.resources[id]; r != nil && r.Active() {
		if last := r.Last(); document.Get(last, "operation") != "stop" || IsPending(last) && n.instances[id].Known() {
			n.unconfirmed[id] = r
		}
	}
	delete(n.resources, id)
}

// SetManaged records whether the cluster manages a resource whose history is about to be erased. For a managed
// resource, the record of the next probe keeps the digests of the start, so a parameter change still causes a
// restart or reload. An unmanaged resource might have been restarted by an administrator, so it is assumed to run
// with the parameters of the probe. A resource with an unrecovered failure is treated as unmanaged, because an
// administrator might have repaired it by hand.
func (n *Node) SetManaged(id string, managed bool) {
	for _, r := range []*Resource{n.resources[id], n.unconfirmed[id]} {
		if r != nil {
			r.managed = managed && !n.hasUnrecoveredFault(r)
		}
	}
}

// PrepareProbe returns the probe to submit, adjusted if the service was started with a different configuration. If
// the cluster has managed the service ever since the start, there are two cases. If the parameters have changed,
// the probe is marked so that the executor keeps the old parameters for the stop. If the agent has changed, the
// probe uses the old agent, and the probe's record then makes the scheduler restart the service.
//
// The history can also be missing because it was lost with the previous controller, and not because of a refresh.
// In that case nothing shows that the service runs with the new parameters, so the probe prefers the parameters
// that the executor has recorded; see [lrmd.Op.PreferringRecordedParams].
func (n *Node) PrepareProbe(probe lrmd.Op) lrmd.Op {
	erased, i := n.unconfirmed[probe.Resource], n.instances[probe.Resource]
	switch {
	case erased == nil && !i.Failed && i.Agent == probe.Agent && !maps.Equal(i.Params, InstanceParams(probe.Params)):
		return probe.PreferringRecordedParams()
	case erased == nil || !erased.managed:
	case i.Known() && i.Agent != probe.Agent:
		return i.Apply(probe)
	case !maps.Equal(i.Params, InstanceParams(probe.Params)):
		return probe.KeepingParams()
	}
	return probe
}

// hasUnrecoveredFault reports whether a resource has a failure that no later operation has recovered. It skips the failures of
// monitors with on-fail=ignore, which are never recovered.
func (n *Node) hasUnrecoveredFault(r *Resource) bool {
	records := maps.Clone(r.Records)
	if status.RecoveredAfter(r.lastRecord(), records[r.failureID()]) != "" {
		delete(records, r.failureID())
	}
	return slices.ContainsFunc(slices.Collect(maps.Values(records)), func(record *etree.Element) bool {
		return showsFault(record) &&
			(n.Policy == nil || status.HistoryInterval(record) == 0 || n.Policy(r.ID, record) != status.OnFailIgnore)
	})
}

// showsFault is like [IsFailure], but ignores a probe that has found a working service, and a degraded result.
func showsFault(record *etree.Element) bool {
	isProbe := document.Get(record, "operation") == "monitor" && status.HistoryInterval(record) == 0
	isWorking := isProbe && status.ExitCodeOf(record).ShowsWorking() || status.IsDegraded(record)
	return IsFailure(record) && !isWorking
}

// Disown deletes the history of a resource and no longer counts the resource as active, although it may keep running.
func (n *Node) Disown(id string) {
	delete(n.resources, id)
	n.DropUnconfirmed(id)
	n.instances.Disown(id)
}

// Unconfirmed returns the resources that were active when their history was deleted, and
// for which no later result has arrived. They are probably still running.
func (n *Node) Unconfirmed() []*Resource {
	var list []*Resource
	for _, id := range slices.Sorted(maps.Keys(n.unconfirmed)) {
		list = append(list, n.unconfirmed[id])
	}
	return list
}

// InstanceParams returns params without the meta-attributes that the cluster adds.
func InstanceParams(params map[string]string) map[string]string { return lrmd.InstanceParams(params) }
