// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package statusview

import (
	"slices"

	"github.com/quorate/quorate/crmd/fencing"
)

// writeFencingReadiness shows whether nodes can be fenced. It lists only the nodes that cannot
// be fenced, unless details were requested.
//
// The section normally appears only after the cluster has checked its fence devices. It also
// appears if the cluster has resources but no fence device. Such a cluster cannot recover
// resources from a lost node, and the status must explain why.
func (v *View) writeFencingReadiness(s sink) {
	lacksDevices := v.Cluster.IsRunByQuorate() && !v.Cluster.HaveFencing && len(v.Cluster.Resources) > 0
	if !lacksDevices && !fencing.Checked(v.Cluster) {
		return
	}
	chosen := v.showOptions().Nodes
	list := slices.DeleteFunc(fencing.Ready(v.Cluster),
		func(r fencing.Readiness) bool { return !chosen.Has(r.Node) || r.Fault == "" && !v.Options.Detail })
	if len(list) == 0 {
		return
	}
	s.Begin("Fencing Readiness")
	for _, r := range list {
		s.Item(r.Text(v.Cluster.Now))
	}
	s.End()
}
