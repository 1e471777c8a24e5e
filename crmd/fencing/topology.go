// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/hazard"
	"github.com/quorate/quorate/cib/topology"
)

// Levels returns the devices to try for a target, level by level. If fencing-topology has no levels for the
// target, each device that might be able to fence the target forms its own level. In that case, a device comes
// first if its parameters explicitly list the target. The watchdog always comes last. Levels that could report
// a false success are left out; see [hazard.Bars].
func Levels(root *etree.Element, devices []Device, target string) [][]Device {
	return withoutBarred(configuredLevels(root, devices, target), "reboot", target)
}

// withoutBarred removes the levels that must not run an action against a target.
func withoutBarred(levels [][]Device, action, target string) [][]Device {
	return slices.DeleteFunc(levels, func(level []Device) bool { return len(barsOf(level, action, target)) > 0 })
}

func barsOf(level []Device, action, target string) (bars []hazard.Bar) {
	var ids []string
	for _, d := range level {
		ids, bars = append(ids, d.ID), append(bars, d.Bars...)
	}
	return slices.DeleteFunc(bars, func(b hazard.Bar) bool { return !b.Forbids(action, target, ids) })
}

func configuredLevels(root *etree.Element, devices []Device, target string) [][]Device {
	if levels, found := topologyLevels(root, devices, target); found {
		return levels
	}
	// If the target-pattern of a level is invalid, the administrator might have intended the level to apply to
	// this target. Keep the devices of that level together, instead of making each device a level of its own.
	var sure, maybe, last [][]Device
	grouped := map[string]bool{}
	for _, ids := range topology.WithInvalidPatterns(root) {
		if level, complete := findDevices(devices, ids); complete && canFence(level) {
			maybe = append(maybe, level)
		}
		for _, id := range ids {
			grouped[id] = true
		}
	}
	for _, d := range devices {
		switch can, known := d.Targets(target); {
		case grouped[d.ID] || d.IsHeuristic():
		case can && d.Agent == WatchdogAgent:
			last = append(last, []Device{d})
		case can && known:
			sure = append(sure, []Device{d})
		case can:
			maybe = append(maybe, []Device{d})
		}
	}
	return slices.Concat(sure, maybe, last)
}

// HasLevels reports whether fencing-topology has levels for a target.
func HasLevels(root *etree.Element, target string) bool {
	levels, _ := topology.Of(root, target)
	return len(levels) > 0
}

// LevelsTo is like [Levels] for a given action. For "on", it adds the unfencing devices that are not part of any
// usable level.
func LevelsTo(action string, root *etree.Element, devices []Device, target string) [][]Device {
	levels := withoutBarred(Levels(root, devices, target), action, target)
	used := slices.Concat(levels...)
	for _, d := range devices {
		can, _ := d.Targets(target)
		if action == "on" && d.Unfences && can && !slices.ContainsFunc(used, func(u Device) bool { return u.ID == d.ID }) {
			levels = append(levels, []Device{d})
		}
	}
	return levels
}

// topologyLevels returns the target's levels from fencing-topology, and reports whether any are
// configured. It omits a level that has a missing or stopped device. Otherwise the level's
// remaining devices might cut only one of two power supplies, and a running node would
// count as fenced.
func topologyLevels(root *etree.Element, devices []Device, target string) ([][]Device, bool) {
	configured, _ := topology.Of(root, target)
	var out [][]Device
	for _, l := range configured {
		if level, complete := findDevices(devices, l.Devices); complete && canFence(level) {
			out = append(out, level)
		}
	}
	return out, len(configured) > 0
}

// canFence reports whether a level has a device that acts on its target. A heuristic only checks a condition.
func canFence(level []Device) bool {
	return slices.ContainsFunc(level, func(d Device) bool { return !d.IsHeuristic() })
}

// findDevices returns the devices with the given IDs, and reports whether all of them exist.
func findDevices(devices []Device, ids []string) (level []Device, complete bool) {
	for _, id := range ids {
		if at := slices.IndexFunc(devices, func(d Device) bool { return d.ID == id }); at >= 0 {
			level = append(level, devices[at])
		}
	}
	return level, len(level) == len(ids)
}
