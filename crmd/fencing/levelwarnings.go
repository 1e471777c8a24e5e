// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib/topology"
	"github.com/quorate/quorate/pengine/status"
)

// levelOrderProblems returns a warning for each device that is dangerous at its position in a node's fencing levels.
func levelOrderProblems(c *status.Cluster, devices []Device) []string {
	members := slices.DeleteFunc(slices.Clone(c.Nodes), func(n *status.Node) bool { return n.Remote })
	if len(members) != 2 {
		return nil
	}
	var list []string
	for _, n := range members {
		list = append(list, warnPowerAfterStorage(Levels(c.Root, devices, n.Name))...)
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// warnPowerAfterStorage returns a warning if a power fencing level comes after a storage fencing level. That order is
// dangerous when a two-node cluster splits. The node that loses the race for the disks falls back on the power
// switch, and can turn off the winner.
func warnPowerAfterStorage(levels [][]Device) []string {
	storage := ""
	for _, level := range levels {
		switch at := slices.IndexFunc(level, func(d Device) bool { return d.Unfences }); {
		case at >= 0:
			storage = level[at].ID
		case storage != "" && len(level) > 0:
			return []string{fmt.Sprintf("%s is tried after %s, so after a network split, "+
				"the node that was cut off from the disks can power off the surviving node: "+
				"put %[1]s in an earlier level of fencing-topology", level[0].ID, storage)}
		}
	}
	return nil
}

// heuristicLevelProblems warns about each fencing level that is ignored because it has only heuristics.
func heuristicLevelProblems(c *status.Cluster, devices []Device) []string {
	var list []string
	for _, n := range c.Nodes {
		levels, _ := topology.Of(c.Root, n.Name)
		for _, l := range levels {
			if level, complete := findDevices(devices, l.Devices); complete && !canFence(level) && !n.IsGuest() {
				list = append(list, fmt.Sprintf("the fencing level that uses only %s is ignored, "+
					"because a heuristic agent cannot fence a node: add a real fence device to that level",
					strings.Join(l.Devices, ",")))
			}
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}
