// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// levelOrderProblems returns a warning for each device that is dangerous at its position in a node's fencing levels.
func levelOrderProblems(c *status.Cluster, devices []Device) []string {
	members := slices.DeleteFunc(slices.Clone(c.Nodes), func(n *status.Node) bool { return n.Remote })
	var list []string
	for _, n := range members {
		levels := Levels(c.Root, devices, n.Name)
		list = append(list, warnLateDelay(levels, n.Name)...)
		if len(members) == 2 {
			list = append(list, warnPowerAfterStorage(levels)...)
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// warnLateDelay returns a warning for each device with a delay that is not the first of its level. A level that has begun is
// always completed. If the target reboots during the delay, the device therefore turns it off again, and a new fencing begins.
func warnLateDelay(levels [][]Device, target string) []string {
	var list []string
	for _, level := range levels {
		for i, d := range level {
			if _, longest := d.Options.Delay("off", target); i > 0 && longest > 0 {
				list = append(list, fmt.Sprintf("%s has a delay but is not the first device of its fencing level, so a node that "+
					"reboots within the delay is fenced again and again: set the delay only on %s", d.ID, level[0].ID))
			}
		}
	}
	return list
}

// warnPowerAfterStorage returns a warning if a level that only switches the power follows a level with storage fencing. It
// applies to clusters of two nodes, where the node that has lost the race for the disks goes on to that level.
func warnPowerAfterStorage(levels [][]Device) []string {
	storage := ""
	for _, level := range levels {
		switch at := slices.IndexFunc(level, func(d Device) bool { return d.Unfences }); {
		case at >= 0:
			storage = level[at].ID
		case storage != "" && len(level) > 0:
			return []string{fmt.Sprintf("%s is tried after %s, so a node that has lost its disks in a split can turn off the node "+
				"that has them: put %[1]s in an earlier level of fencing-topology", level[0].ID, storage)}
		}
	}
	return nil
}
