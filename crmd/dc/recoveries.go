// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"maps"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// This file keeps a failure from expiring in the middle of its recovery. If the stops of a recovery outlasted
// failure-timeout, the next plan would otherwise return the resource to the node on which it has failed. A single
// broken node could then keep the resource down forever.

// plannedStarts holds the resources whose start is in the latest plan and has not ended.
type plannedStarts map[string]bool

func plannedStartsOf(g *graph.Graph) plannedStarts {
	starts := plannedStarts{}
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			if a.Kind == graph.RscOp && a.Operation == "start" && !a.OfConnection() {
				starts[status.StripInstance(a.Primitive.ID)] = true
			}
		}
	}
	return starts
}

// noteEnd records that an action has run, whatever its result.
func (p plannedStarts) noteEnd(a *graph.Action) {
	if a.Operation == "start" && a.Primitive != nil {
		delete(p, status.StripInstance(a.Primitive.ID))
	}
}

// show returns the CIB to pass to the scheduler. The result lists the planned starts if any node has a fail count.
func (p plannedStarts) show(root *etree.Element) *etree.Element {
	if len(p) == 0 || !hasFailCounts(root) {
		return root
	}
	root = document.Clone(root)
	document.Set(document.Section(root, "status"), status.PlannedStartsAttr, strings.Join(slices.Sorted(maps.Keys(p)), " "))
	return root
}

func hasFailCounts(root *etree.Element) bool {
	for state := range document.Children(document.Section(root, "status"), "node_state") {
		for set := range document.Children(document.Child(state, "transient_attributes"), "instance_attributes") {
			for pair := range document.Children(set, "nvpair") {
				if strings.HasPrefix(document.Get(pair, "name"), "fail-count-") {
					return true
				}
			}
		}
	}
	return false
}
