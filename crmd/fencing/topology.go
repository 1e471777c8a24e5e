// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/rule"
	"github.com/quorate/quorate/internal/pattern"
)

// Levels returns the devices to try for a target, level by level. If fencing-topology has no levels for the
// target, each device that might be able to fence the target forms its own level. In that case, a device comes
// first if its parameters explicitly list the target. The watchdog always comes last.
func Levels(root *etree.Element, devices []Device, target string) [][]Device {
	if levels, found := topologyLevels(root, devices, target); found {
		return levels
	}
	// If the target-pattern of a level is invalid, the administrator might have intended the level to apply to
	// this target. Keep the devices of that level together, instead of making each device a level of its own.
	var sure, maybe, last [][]Device
	grouped := map[string]bool{}
	for _, ids := range levelsWithInvalidPatterns(root) {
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
func HasLevels(root *etree.Element, target string) bool { return len(levelsFor(root, target)) > 0 }

// LevelsTo is like [Levels] for a given action. For "on", it adds the unfencing devices that are not part of any
// usable level.
func LevelsTo(action string, root *etree.Element, devices []Device, target string) [][]Device {
	levels := Levels(root, devices, target)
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
	ids := levelsFor(root, target)
	var out [][]Device
	for _, index := range slices.Sorted(maps.Keys(ids)) {
		if level, complete := findDevices(devices, ids[index]); complete && canFence(level) {
			out = append(out, level)
		}
	}
	return out, len(ids) > 0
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

// patternOf compiles the target-pattern of a level. A missing pattern is not an error.
func patternOf(l *etree.Element) (*regexp.Regexp, error) {
	return pattern.CompileFold(document.Get(l, "target-pattern"))
}

// levelsWithInvalidPatterns returns the device IDs of each level whose target-pattern cannot be compiled.
func levelsWithInvalidPatterns(root *etree.Element) [][]string {
	found := map[string][]string{}
	for l := range document.Children(document.Section(root, "fencing-topology"), "fencing-level") {
		if _, err := patternOf(l); err == nil {
			continue
		}
		key := document.Get(l, "index") + " " + document.Get(l, "target-pattern")
		for id := range strings.SplitSeq(document.Get(l, "devices"), ",") {
			found[key] = append(found[key], strings.TrimSpace(id))
		}
	}
	var levels [][]string
	for _, key := range slices.Sorted(maps.Keys(found)) {
		levels = append(levels, found[key])
	}
	return levels
}

// levelsFor returns the device IDs of each fencing level of a target, keyed by the level's index. A level can
// select its targets by name, by pattern or by node attribute. If any level selects the target by name, only such
// levels are used. Otherwise the first pattern or attribute that matches is chosen, and only the levels with that
// pattern or attribute are used. XML elements with the same index form one level.
func levelsFor(root *etree.Element, target string) map[int][]string {
	found := map[int][]string{}
	kind := ""
	for l := range document.Children(document.Section(root, "fencing-topology"), "fencing-level") {
		index, err := strconv.Atoi(document.Get(l, "index"))
		if err != nil || index < 1 || !levelMatches(root, l, target) {
			continue
		}
		switch k := levelKind(l); {
		case k == kind:
		case kind == "" || k == byName:
			kind = k
			clear(found)
		default:
			continue
		}
		for id := range strings.SplitSeq(document.Get(l, "devices"), ",") {
			if id = strings.TrimSpace(id); !slices.Contains(found[index], id) {
				found[index] = append(found[index], id)
			}
		}
	}
	return found
}

const byName = "name"

// levelKind returns a key that describes how a level selects its targets. Levels with the
// same key belong together.
func levelKind(l *etree.Element) string {
	if document.Get(l, "target") != "" {
		return byName
	}
	return strings.Join([]string{
		document.Get(l, "target-pattern"), document.Get(l, "target-attribute"),
		document.Get(l, "target-value"),
	}, "\x00")
}

func levelMatches(root, l *etree.Element, target string) bool {
	if t := document.Get(l, "target"); t != "" {
		return strings.EqualFold(t, target)
	}
	if document.Get(l, "target-pattern") != "" {
		re, err := patternOf(l)
		return err == nil && re.MatchString(target)
	}
	name := document.Get(l, "target-attribute")
	nodes := document.Section(root, "nodes")
	if name == "" || nodes == nil {
		return false
	}
	for n := range document.Children(nodes, "node") {
		if strings.EqualFold(document.Get(n, "uname"), target) {
			attrs := map[string]string{}
			rule.Blocks(document.Resolved(root, n), "instance_attributes", "", &rule.Input{}, attrs)
			return attrs[name] == document.Get(l, "target-value")
		}
	}
	return false
}
