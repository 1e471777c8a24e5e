// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replan

import (
	"slices"

	"github.com/quorate/quorate/transition/graph"
)

// ShutDownAfterProbes makes the shutdown of each node in g wait for the probes on that
// node. The scheduler, like Pacemaker's, assumes that a resource that has not been probed
// is stopped. Without this ordering, a node could shut down during a probe, leave the
// resource running, and still be considered cleanly shut down.
func ShutDownAfterProbes(g *graph.Graph) {
	shutdowns := map[string]*graph.Synapse{}
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			if a.Operation == "do_shutdown" {
				shutdowns[a.OnNode] = s
			}
		}
	}
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			shutdown := shutdowns[a.OnNode]
			if shutdown == nil || !isProbe(a) {
				continue
			}
			if !slices.ContainsFunc(shutdown.Inputs, func(in graph.Input) bool { return in.ActionID == a.ID }) {
				shutdown.Inputs = append(shutdown.Inputs, graph.Input{
					ActionID:     a.ID,
					Kind:         a.Kind,
					Operation:    a.Operation,
					OperationKey: a.OperationKey,
					OnNode:       a.OnNode,
					OnNodeUUID:   a.OnNodeUUID,
				})
			}
		}
	}
}

func isProbe(a *graph.Action) bool {
	interval := a.Attr("CRM_meta_interval")
	return a.Kind == graph.RscOp && a.Operation == "monitor" && (interval == "" || interval == "0")
}
