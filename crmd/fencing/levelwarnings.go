// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"fmt"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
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

// missingLevelProblems warns about each node that seems to have been left out of fencing-topology by mistake. The
// warning is given if the node has no fencing level, but two devices that can fence the node share a level for
// another node. Without a level, the node counts as fenced as soon as one of the two devices succeeds. That device
// might control only one of the node's two power supplies.
func missingLevelProblems(c *status.Cluster, devices []Device) []string {
	var list []string
	for _, n := range c.Nodes {
		if n.IsGuest() || len(levelsFor(c.Root, n.Name)) > 0 {
			continue
		}
		for l := range document.Children(document.Section(c.Root, "fencing-topology"), "fencing-level") {
			level, _ := findDevices(devices, strings.Split(document.Get(l, "devices"), ","))
			level = slices.DeleteFunc(level, func(d Device) bool { can, _ := d.Targets(n.Name); return !can || d.IsHeuristic() })
			if len(level) > 1 {
				list = append(list, fmt.Sprintf("%s has no fencing level, so it counts as fenced "+
					"as soon as either %s or %s succeeds: add the node to fencing-topology", n.Name, level[0].ID, level[1].ID))
				break
			}
		}
	}
	return list
}

// ignoredLevelProblems warns about each fencing level that is ignored, either entirely or for some of the nodes
// that the level matches.
func ignoredLevelProblems(c *status.Cluster, devices []Device) []string {
	var list []string
	for _, n := range c.Nodes {
		if n.IsGuest() {
			continue
		}
		var matching []*etree.Element
		for l := range document.Children(document.Section(c.Root, "fencing-topology"), "fencing-level") {
			if levelMatches(c.Root, l, n.Name) {
				matching = append(matching, l)
			}
		}
		isNamed := slices.ContainsFunc(matching, func(l *etree.Element) bool { return levelKind(l) == byName })
		at := slices.IndexFunc(matching, func(l *etree.Element) bool { return levelKind(l) != levelKind(matching[0]) })
		if at >= 0 && !isNamed {
			list = append(list, fmt.Sprintf("the fencing level that uses %s is ignored for %s, "+
				"because only the first pattern or attribute that matches a node is used: "+
				"define levels that target the node by name", document.Get(matching[at], "devices"), n.Name))
		}
		for _, ids := range levelsFor(c.Root, n.Name) {
			if level, complete := findDevices(devices, ids); complete && !canFence(level) {
				list = append(list, fmt.Sprintf("the fencing level that uses only %s is ignored, "+
					"because a heuristic agent cannot fence a node: add a real fence device to that level",
					strings.Join(ids, ",")))
			}
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// rebootInLevelProblems warns about each power switch that has pcmk_off_action=reboot and is not the last switch
// in its level. Such a device restores the power before the next device cuts the power, so the outlets are never
// all off at the same time.
func rebootInLevelProblems(c *status.Cluster, devices []Device) []string {
	var list []string
	for _, n := range c.Nodes {
		for _, level := range Levels(c.Root, devices, n.Name) {
			switches := slices.DeleteFunc(level, func(d Device) bool { return d.IsHeuristic() || d.Unfences })
			for _, d := range switches[:max(len(switches)-1, 0)] {
				if d.Params["pcmk_off_action"] == "reboot" {
					list = append(list, d.ID+": with pcmk_off_action=reboot, this device restores power before the "+
						"next device in its level cuts power, so a node with several power supplies keeps running: "+
						"remove that parameter")
				}
			}
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// oldPillProblems returns a warning for each fence_sbd device that would be run with the
// action "off", including as part of a reboot. Before an "off", that agent checks the target's
// slot. If the slot already holds a poison pill, the agent assumes that the node is off, and
// reports success without writing a pill or waiting. However, the pill might be left over from
// an earlier fencing, and might be on only one disk. Only a reboot with method=cycle skips the
// check.
func oldPillProblems(c *status.Cluster, devices []Device) []string {
	var list []string
	for _, n := range c.Nodes {
		for _, level := range Levels(c.Root, devices, n.Name) {
			action := c.Options.FencingAction
			if len(level) > 1 {
				action = "off"
			}
			for _, d := range level {
				if d.Agent == "fence_sbd" && (d.Options.Verb(action) != "reboot" || strings.EqualFold(d.Params["method"], "onoff")) {
					list = append(list, d.ID+": fence_sbd is configured to switch nodes off, not to reboot them "+
						"with method=cycle, so it can mistake an old poison pill for proof that a node was fenced; "+
						"use fence_quorate_sbd instead")
				}
			}
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}
