// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replan

import (
	"slices"

	"github.com/quorate/quorate/transition/graph"
)

// ShutDownAfterProbes makes the shutdown of each node in g wait for the probes on that node. The scheduler, like
// Pacemaker's, treats an unprobed resource as stopped. Without this ordering, a node could shut down before a probe has
// found a running resource. The resource would keep running, but the shutdown would still count as clean.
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
