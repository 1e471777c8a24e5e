// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"maps"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/replan"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// This file keeps a failure from expiring in the middle of its recovery. If the stops of a recovery outlasted
// failure-timeout, the next plan would otherwise return the resource to the node on which it has failed. A single
// broken node could then keep the resource down forever.

// plannedStarts holds the starts and promotions that are in the latest plan and have not ended.
type plannedStarts map[plannedStart]bool

type plannedStart struct{ resource, action, node string }

func plannedStartOf(a *graph.Action) plannedStart {
	return plannedStart{status.StripInstance(a.Primitive.ID), a.Operation, a.OnNode}
}

func plannedStartsOf(g *graph.Graph) plannedStarts {
	starts := plannedStarts{}
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			if a.Kind == graph.RscOp && (a.Operation == "start" || a.Operation == "promote") {
				starts[plannedStartOf(a)] = true
			}
		}
	}
	return starts
}

// noteEnd records that a resource's action has run.
func (p plannedStarts) noteEnd(a *graph.Action) { delete(p, plannedStartOf(a)) }

// dropRelated forgets the planned starts that are related to a resource whose action has failed. They may never be
// reached, so they must not keep failures from expiring.
func (p plannedStarts) dropRelated(root *etree.Element, failed string) {
	related := replan.Related(root, p.resources(), []string{failed})
	maps.DeleteFunc(p, func(start plannedStart, _ bool) bool { return slices.Contains(related, start.resource) })
}

// resources returns the sorted names of the resources that have a planned start.
func (p plannedStarts) resources() []string {
	var names []string
	for start := range p {
		names = append(names, start.resource)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// show returns the CIB to pass to the scheduler. The result lists the failed resources that are related to a planned
// start. The recovery of a clone instance or of a guest's connection may start only other resources.
func (p plannedStarts) show(root *etree.Element) *etree.Element {
	if len(p) == 0 {
		return root
	}
	recovering := replan.Related(root, failedResources(root), p.resources())
	if len(recovering) == 0 {
		return root
	}
	root = document.Clone(root)
	document.Set(document.Section(root, "status"), status.RecoveringAttr, strings.Join(recovering, " "))
	return root
}

// failedResources returns the sorted names of the resources that have a fail count on any node.
func failedResources(root *etree.Element) []string {
	names := map[string]bool{}
	for state := range document.Children(document.Section(root, "status"), "node_state") {
		for set := range document.Children(document.Child(state, "transient_attributes"), "instance_attributes") {
			for pair := range document.Children(set, "nvpair") {
				if rest, ok := strings.CutPrefix(document.Get(pair, "name"), "fail-count-"); ok {
					name, _, _ := strings.Cut(rest, "#")
					names[status.StripInstance(name)] = true
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}
