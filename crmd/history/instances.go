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

// Instance returns the agent and the parameters with which a resource might be running. It returns false unless
// the resource is known to have been started on this node, or was found running on this node.
func (n *Node) Instance(id string) (lrmd.Instance, bool) {
	i := n.instances[id]
	return i, i.Known()
}

// ObserveInstance updates this node's list of possibly active resources with an operation result. It does not add
// the result to the history. The executor has updated its own list with the same result, so the call keeps the two
// lists consistent.
func (n *Node) ObserveInstance(res lrmd.Result) { n.instances.Observe(res) }

// ExpectArrival records that a live migration to this node has been ordered. After this call, [Node.ActiveList]
// includes the resource, although the resource has not been seen active on this node yet. A stop on this node does not
// remove the resource from that list, because the migration could still complete after the stop. Once the resource has
// been seen active on this node, a stop removes it from the list as usual.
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

// ActiveList lists the resources that may be active on this node. The result has the format of [activelist.Attr]. The
// arguments name resources to leave out. An entry has no agent if the resource is only suspected to be active, for
// example because a journal of release 70c3bf3 lists only its name.
//
// A failed probe alone does not put a resource on the list. An administrator can therefore get rid of a probe failure
// by setting resource-discovery=never and running a cleanup.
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

// InheritRole makes a resource count as promoted if a node_state element shows that the resource might be promoted. Use
// the method when writing an operation record on behalf of another node, whose history is available only in the CIB.
func (n *Node) InheritRole(id string, state *etree.Element) {
	lrm := document.Child(state, "lrm")
	isListed := slices.ContainsFunc(activelist.Parse(document.Get(lrm, activelist.Attr)), func(e activelist.Entry) bool {
		return e.ID == id && e.Role == activelist.Promoted
	})
	// Prefer the resource's last completed operation, and use the CIB's list of active
	// resources only if there is no such operation. The list can be outdated, because it is
	// not updated when a result arrives.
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

// Forget deletes the operation history of a resource. If the last operation was a failed stop, the resource counts as
// inactive after the call. The node still remembers whether the resource was promoted. That memory matters if the next
// probe or stop fails, because a failed operation does not show the role.
func (n *Node) Forget(id string) {
	if r := n.resources[id]; r != nil && r.Active() {
		if !r.HasIncompleteStop() || IsPending(r.Last()) && n.instances[id].Known() {
			n.unconfirmed[id] = r
		}
	}
	delete(n.resources, id)
}

// SetManaged records whether the cluster manages a resource. Call it before the resource's history is erased. The next
// probe might find the resource running, but cannot tell which parameters the resource is using. This setting decides
// what is assumed.
//
// A managed resource is assumed to have the parameters with which it was started, so a parameter change still
// causes a restart or reload. An unmanaged resource is assumed to have the parameters of the probe, because an
// administrator might have restarted it. A resource with an unrecovered failure is treated as unmanaged, because
// an administrator might have repaired it by hand.
func (n *Node) SetManaged(id string, managed bool) {
	for _, r := range []*Resource{n.resources[id], n.unconfirmed[id]} {
		if r != nil {
			r.managed = managed && !n.hasUnrecoveredFault(r)
		}
	}
}

// PrepareProbe returns the probe to submit to the executor. If the resource's configuration
// has changed since the service was started, PrepareProbe adjusts the probe so that the old
// agent or parameters are not lost. It makes no adjustment if a refresh has erased the history
// while the service was unmanaged, because an administrator might have restarted the service.
//
//   - If the agent has changed and a refresh has erased the history, the probe uses the old agent. The scheduler then
//     sees the old agent in the probe's record, and restarts the service.
//   - If only the parameters have changed, the executor keeps the old ones if it can; see [lrmd.Op.KeepingParams].
func (n *Node) PrepareProbe(probe lrmd.Op) lrmd.Op {
	erased, i := n.unconfirmed[probe.Resource], n.instances[probe.Resource]
	switch {
	case !i.Known() || erased != nil && !erased.managed:
	case erased != nil && i.Agent != probe.Agent:
		return i.Apply(probe)
	case !i.Failed && i.Agent == probe.Agent && !maps.Equal(i.Params, InstanceParams(probe.Params)):
		return probe.KeepingParams()
	}
	return probe
}

// IsIdle reports whether the scheduler considers every resource stopped. Unlike
// [Resource.Active], IsIdle treats a failed stop as successful if the stop has on-fail=ignore.
func (n *Node) IsIdle() bool {
	return !slices.ContainsFunc(n.Resources(), func(r *Resource) bool { return r.Active() && !n.hasIgnoredStop(r) })
}

func (n *Node) hasIgnoredStop(r *Resource) bool {
	last := r.Last()
	return n.Policy != nil && r.HasIncompleteStop() && !IsPending(last) && n.Policy(r.ID, last) == status.OnFailIgnore
}

// hasUnrecoveredFault reports whether a resource has failed and has not been recovered since.
// Failures of monitors with on-fail=ignore are skipped, because the cluster never attempts to
// recover from them.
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

// showsFault is like [IsFailure], but returns false in two more cases: the record is a probe that found a working
// service, or the record has a "degraded" result.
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

// Unconfirmed returns the resources that are probably still running although they have no history. Each such resource
// was active when its history was deleted, and no operation result has arrived for it afterward.
func (n *Node) Unconfirmed() []*Resource {
	var list []*Resource
	for _, id := range slices.Sorted(maps.Keys(n.unconfirmed)) {
		list = append(list, n.unconfirmed[id])
	}
	return list
}

// InstanceParams returns params without the meta-attributes that the cluster adds.
func InstanceParams(params map[string]string) map[string]string { return lrmd.InstanceParams(params) }
