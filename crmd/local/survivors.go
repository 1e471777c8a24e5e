// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
)

// resourcesAfterCutOff returns the resources that might still be running on a remote node after a fence device has
// revoked the node's storage access. If the list is not empty, the cluster must not connect to the remote node,
// because connecting would unfence the node.
func (l *Node) resourcesAfterCutOff(r *remote, snap lrmd.Snapshot) []string {
	state := l.NodeState(r.name)
	isFenced := slices.ContainsFunc(r.held, func(res lrmd.Result) bool { return res.Op.Params[history.FencedParam] != "" })
	if r.guest || !isFenced && document.Get(state, "in_ccm") == "true" {
		return nil
	}
	names := mayBeRunning(r.name, snap)
	if len(names) == 0 {
		return nil
	}
	c := l.clusterWithUnfencing()
	if c == nil {
		return nil
	}
	n := c.FindNode(r.name)
	if n == nil || n.RemoteFenced || isFenced || l.IsRemoteCutOff(r.name) {
		return names
	}
	// The CIB does not show that the node was fenced. The node might have been fenced anyway. The record of a fencing
	// is missing if a backup of the CIB was restored, for example. If the cluster has recovered
	// one of the node's resources elsewhere, the node must have been fenced. Return only the resources that were
	// recovered elsewhere.
	known := history.NewNode(r.name, r.name)
	known.Restore(snap, nil)
	return slices.DeleteFunc(names, func(id string) bool {
		if i, _ := known.Instance(id); i.Promoted && isFullyPromotedElsewhere(c.FindResource(id, status.MatchBasename), n) {
			return false
		}
		rsc := c.FindResource(id, status.MatchExact)
		return rsc == nil || len(rsc.ActiveOn) == 0 || slices.Contains(rsc.ActiveOn, n)
	})
}

// isFullyPromotedElsewhere reports whether the clone to which instance belongs has reached its promoted-max,
// counting only the instances on nodes other than n. It returns false if instance is nil.
func isFullyPromotedElsewhere(instance *status.Resource, n *status.Node) bool {
	if instance == nil {
		return false
	}
	clone, promoted := instance.Top(false), 0
	for _, child := range clone.Children {
		other := child.Find(status.StripInstance(instance.ID), status.MatchBasename)
		if other != nil && other.Role == status.RolePromoted && !slices.Contains(other.ActiveOn, n) {
			promoted++
		}
	}
	return promoted > 0 && promoted >= clone.PromotedMax
}

// mayBeRunning returns the sorted names of the resources that may be running according to the snapshot of a
// node's executor.
func mayBeRunning(node string, snap lrmd.Snapshot) []string {
	known := history.NewNode(node, node)
	known.Restore(snap, nil)
	names := slices.Clone(snap.Strays)
	for _, rsc := range known.Resources() {
		if rsc.Active() {
			names = append(names, rsc.ID)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
