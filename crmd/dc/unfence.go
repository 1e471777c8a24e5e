// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// whyNotUnfence returns the reason to postpone an unfencing action, or "" if the action may run now. The second
// result is true if the reason should be shown to the administrator. Such a reason might require manual
// intervention, and appears nowhere else in the cluster status.
func (f *fencer) whyNotUnfence(a *graph.Action) (why string, lasting bool) {
	n, rival := f.Peers.ByName(a.OnNode), f.Rival()
	switch {
	case rival != "":
		return rival + " is absent and may have fenced " + a.OnNode + "; if the absent node is off, " +
			"run stonith_admin --confirm " + rival, true
	case !f.MayUnfence():
		return "this partition has no quorum", false
	case n != nil && f.joins.phase(n.Member) != join.Confirmed, f.DefinesRemote(a.OnNode) && !f.isConnected(a.OnNode):
		return whyUnjoined, false
	case f.coordinator.TakesDown(a.OnNode), n != nil && f.Record(n).Is(nodes.Unconfirmed, nodes.CutOff):
		return "the node is being fenced", false
	}
	why = f.whyOldCopyIsUnsafe(a.OnNode, a.OnNodeUUID)
	return why, why != ""
}

const whyUnjoined = "the node has not joined, so its resources are unknown"

// isConnected reports whether a target is a remote or guest node to which a member has a working connection.
func (f *fencer) isConnected(target string) bool {
	name := f.Remote(target)
	return name != "" && document.Get(f.NodeState(name), "in_ccm") == "true" && len(f.Holders(name)) > 0
}

// whyOldCopyIsUnsafe checks whether a node runs a resource that must stop before the node is unfenced. It returns
// a message that names the resource, or "" if there is no such resource.
func (f *fencer) whyOldCopyIsUnsafe(name, uuid string) string {
	n := f.Peers.ByName(name)
	wasCutOff, unseen := n != nil && f.Record(n).AwaitsUnfencing || f.IsRemoteCutOff(name), f.unseenNode()
	switch id := staleResource(f.Cluster, name, uuid, wasCutOff || unseen != ""); {
	case id == "":
		return ""
	case wasCutOff || unseen == "":
		return id + " is still active on " + name + " and must not regain access to the disks; " +
			"stop the resource on that node, or reboot the node"
	default:
		return unseen + " has not joined and might have taken over " + id + "; if that node is off, " +
			"run stonith_admin --confirm " + unseen
	}
}

// unseenNode returns the name of a node that is subject to startup fencing, or "" if there is
// none.
//
// While such an unseen node exists, the cluster must not unfence any other node. For example, node A might have been
// fenced from storage, and the unseen node might have taken over A's resources. A cold start erases the record of that
// fencing. The old copies of the resources might still be running on A.
func (f *fencer) unseenNode() string {
	listed := document.Section(f.Root, "nodes")
	for _, n := range f.Peers.All() {
		isUnseen := !n.Online() && !f.HasHistory(n.UUID()) && !f.Record(n).ExpectedDown()
		if isUnseen && f.Options.Bool("startup-fencing") && document.ChildWith(listed, "node", "id", n.UUID()) != nil {
			return n.Name
		}
	}
	return ""
}

// staleResource returns the ID of an active resource that makes it unsafe to unfence the given node, or "" if
// there is none. Unfencing would reconnect the resource to disks that another node may have used in the meantime. The
// scheduler normally stops such a resource first, but cannot if the resource is unmanaged.
//
// The argument mayBeCutOff is true if the node might have been fenced from storage. In that case, every active
// resource that requires unfencing is unsafe. Otherwise such a resource is unsafe only if it is also active on
// another node. A resource whose history was erased counts as active until it is probed.
func staleResource(v *view.Cluster, name, uuid string, mayBeCutOff bool) string {
	if !mayBeCutOff && !v.Runs(uuid) {
		return ""
	}
	c, err := status.Unpack(v.Root, status.Settings{Now: v.Now.Wall})
	if err != nil {
		return "" // Unlikely, because the scheduler has just parsed the same CIB.
	}
	n := c.FindNode(name)
	for todo := slices.Clone(c.Resources); len(todo) > 0; todo = todo[1:] {
		r := todo[0]
		todo = append(todo, r.Children...)
		isActiveOn := func(o *status.Node) bool {
			return slices.Contains(r.ActiveOn, o) || o != nil && slices.Contains(o.Unprobed, r.PrintableID())
		}
		if r.Variant != status.Primitive || !r.Is(status.NeedsUnfencing) || !isActiveOn(n) {
			continue
		}
		// If r belongs to an anonymous clone, ignore copies on other nodes that have not been probed yet. Such a
		// copy is normally a different instance of the clone, and not a duplicate of r.
		isElsewhere := func(o *status.Node) bool { return o != n && isActiveOn(o) }
		if mayBeCutOff || len(r.ActiveOn) > 1 || r.Is(status.Unique) && slices.ContainsFunc(c.Nodes, isElsewhere) {
			return r.ID
		}
	}
	return ""
}

// A node can lose access to its disks even if its fencing does not complete. For example, one device might revoke
// the access before the next device of the same level fails, or the DC might be gone by the time the device acts.
// Such a node must be unfenced. Otherwise the node would stay a member, and the cluster would place resources
// there that cannot write to their disks.

// noteCutOff records that a fence device has revoked a node's access to storage or the network.
func (f *fencer) noteCutOff(target string) {
	if !f.coordinator.Busy(target) {
		f.requireUnfencing(target)
	} else if key := strings.ToLower(target); !slices.Contains(f.cutOffTargets, key) {
		f.cutOffTargets = append(f.cutOffTargets, key)
	}
}

// checkUnfencingNeeded is called at the end of a fencing operation. It marks the target as needing unfencing if
// the target does not count as fenced but might have lost its storage access. A target can lose that access even
// if the operation was abandoned, or if the DC has rejected a device's report of success.
func (f *fencer) checkUnfencingNeeded(e fencing.Event) {
	at := slices.Index(f.cutOffTargets, strings.ToLower(e.Target))
	if e.Action == "on" || at < 0 && !e.Abandoned && !f.HasCutOff(e) && !f.mayCutOffRemote(e.Target) {
		return
	}
	if at >= 0 {
		f.cutOffTargets = slices.Delete(f.cutOffTargets, at, at+1)
	}
	if e.State == fencing.StateFailed || e.Back {
		f.requireUnfencing(e.Target)
	}
}

// mayCutOffRemote reports whether the target is a remote node whose storage access is uncertain. The access is
// uncertain if a fence agent never reported its result, because the node that ran the agent was lost. The agent
// might already have revoked the access, or might revoke it later. A remote node would not notice: unlike a
// cluster node, it does not ask the fence device whether it still has access.
func (f *fencer) mayCutOffRemote(target string) bool {
	return f.Root != nil && f.Remote(target) != "" && slices.ContainsFunc(f.Devices(""), func(d fencing.Device) bool {
		return d.Unfences && f.Fences.MayStillCutOff(f.Now.Mono, d.ID, target)
	})
}

// requireUnfencing clears the record that a node was unfenced. The scheduler then unfences the
// node again, unless the node still needs fencing.
func (f *fencer) requireUnfencing(target string) {
	if f.Root == nil {
		return
	}
	id := cmp.Or(attrs.NodeID(f.Root, target), target)
	if len(attrs.Find(f.Root, attrs.Place{Scope: attrs.ScopeStatus, NodeID: id, Name: nodes.UnfencedAttr})) > 0 {
		f.Log(step.Warn, "unfencing a node again because an incomplete fencing operation may have revoked the "+
			"node's access", "target", target)
		f.writer.setAttr(cib.AttrUpdate{Node: cmp.Or(attrs.NodeName(f.Root, id), target), Name: nodes.UnfencedAttr, Value: "0"}, nil)
	}
}
