// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package show

import (
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// writeBrief prints the number of active primitives for each combination of agent and node. If the argument
// "inactive" is true, it also prints a line for each agent that has no active primitive on any node.
func writeBrief(t List, list []*status.Resource, inactive, nodes bool) bool {
	total, active := map[string]int{}, map[string]map[string]int{}
	for _, r := range list {
		if r.Variant != status.Primitive || r.Is(status.Removed) && !r.Active(true) {
			continue
		}
		agent := r.Agent()
		total[agent]++
		if active[agent] == nil {
			active[agent] = map[string]int{}
		}
		for _, n := range r.ActiveOn {
			active[agent][n.Name]++
		}
	}
	shown := false
	for _, agent := range slices.Sorted(maps.Keys(total)) {
		for _, name := range slices.SortedFunc(maps.Keys(active[agent]), status.CompareNames) {
			count := fmt.Sprint(active[agent][name])
			if inactive {
				count += fmt.Sprintf("/%d", total[agent])
			}
			if !nodes {
				name = ""
			}
			t.Item(fmt.Sprintf("%s\t(%s):\tActive %s", count, agent, name))
			shown = true
		}
		if inactive && len(active[agent]) == 0 {
			t.Item(fmt.Sprintf("0/%d\t(%s):\tActive", total[agent], agent))
			shown = true
		}
	}
	return shown
}

// selectForBrief returns the resources in list that are selected for the brief output.
func (o Options) selectForBrief(list []*status.Resource) []*status.Resource {
	var out []*status.Resource
	for _, r := range list {
		if o.Resources.Has(r.PrintableID()) || r.Parent != nil && o.Resources.Has(r.Parent.PrintableID()) {
			out = append(out, r)
		}
	}
	return out
}
