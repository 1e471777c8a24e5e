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

// ObserveInstance updates the resource's instance with a result that is not added to the history. The executor has made
// the same change to its own record.
func (n *Node) ObserveInstance(res lrmd.Result) { n.instances.Observe(res) }

// ExpectArrival notes that a live migration to this node has been ordered. From now on, [Node.ActiveList] includes
// the resource, although it has not been seen active here yet. Until it has, even a stop does not take it off that
// list, because the migration can complete after the stop.
func (n *Node) ExpectArrival(migrateTo lrmd.Op) {
	id := migrateTo.Resource
	n.arriving[id] = lrmd.Instance{Resource: id, Agent: migrateTo.Agent, Params: InstanceParams(migrateTo.Params)}
}

// Arrival returns the agent and parameters of the migration that may have brought a resource to this node. It returns
// false if the resource has been stopped or seen active here since.
func (n *Node) Arrival(id string) (lrmd.Instance, bool) {
	i := n.arriving[id]
	return i, i.Known()
}

// ExpectsArrival reports whether a migration to this node was ordered, and the resource has not been seen active since.
func (n *Node) ExpectsArrival(id string) bool {
	_, ok := n.arriving[id]
	return ok
}

// WasArrivalStopped reports whether a migration to this node was ordered, and the resource has since been stopped here
// without having been seen active.
func (n *Node) WasArrivalStopped(id string) bool {
	return n.ExpectsArrival(id) && !n.arriving[id].Known()
}

// ActiveList lists the resources that may be active on this node. The result has the format of [activelist.Attr]. The
// arguments name resources to leave out. An entry has no agent if the resource is only suspected to be active, for
// example because an older release has left it running.
//
// A failed probe alone does not put a resource on the list. If it did, setting resource-discovery=never and cleaning up
// would no longer get rid of the probe failure.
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

// InheritRole makes a resource count as promoted if a node_state element says that it may be. It is for a caller that
// writes a record for another node, and does not have that node's history.
func (n *Node) InheritRole(id string, state *etree.Element) {
	lrm := document.Child(state, "lrm")
	isListed := slices.ContainsFunc(activelist.Parse(document.Get(lrm, activelist.Attr)), func(e activelist.Entry) bool {
		return e.ID == id && e.Role == activelist.Promoted
	})
	// The list is not updated when results arrive, so use it only if the resource has no completed operation.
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

// Forget deletes the operation history of a resource. If the last operation was a failed stop, the
// resource counts as inactive from then on. It is still promoted if its next probe or stop fails too.
func (n *Node) Forget(id string) {
	if r := n.resources[id]; r != nil && r.Active() {
		if last := r.Last(); document.Get(last, "operation") != "stop" || IsPending(last) && n.instances[id].Known() {
			n.unconfirmed[id] = r
		}
	}
	delete(n.resources, id)
}

// SetManaged records whether the cluster is in control of a resource whose history is about to be erased. If it is, the
// record of the next probe keeps the digests of the start, so that a parameter change still causes a restart or reload.
// Otherwise an administrator may have restarted the service, and the probe's parameters are assumed to be in use.
// That also goes for a resource with an unrecovered failure, which may have been repaired by hand.
func (n *Node) SetManaged(id string, managed bool) {
	for _, r := range []*Resource{n.resources[id], n.unconfirmed[id]} {
		if r != nil {
			r.managed = managed && !n.hasUnrecoveredFault(r)
		}
	}
}

// PrepareProbe returns the probe to submit. If the service has been under the cluster's control since it was started with
// other parameters, the probe is marked so that the executor keeps those parameters for the stop. If it was started with
// another agent, the probe uses that agent. Its record then makes the scheduler restart the service.
//
// If the history was lost with the previous controller, no refresh has declared that the service runs with new
// parameters. The probe then prefers the recorded ones.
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
