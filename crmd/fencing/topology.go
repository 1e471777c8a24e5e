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
)

// maxLevels bounds fencing-topology, as the schema does.
const maxLevels = 9

// Levels returns the devices to try for a target, level by level. Without a
// topology for it each device that can is a level of its own; those that say so
// themselves come first.
func Levels(root *etree.Element, devices []Device, target string) [][]Device {
	if levels, found := topology(root, devices, target); found {
		return levels
	}
	var sure, maybe [][]Device
	for _, d := range devices {
		switch can, known := d.Targets(target); {
		case can && known:
			sure = append(sure, []Device{d})
		case can:
			maybe = append(maybe, []Device{d})
		}
	}
	return append(sure, maybe...)
}

// LevelsTo is [Levels] for an action. A device that lets nodes in is needed for on even
// where no usable level has it.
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

// topology returns the levels that fencing-topology has for a target, and reports
// whether it has any. A level with a device that is missing or stopped is left out:
// the other devices may cut off one of two power supplies only, and a node that
// still runs would count as fenced.
func topology(root *etree.Element, devices []Device, target string) ([][]Device, bool) {
	ids := levelsFor(root, target)
	var out [][]Device
	for _, index := range slices.Sorted(maps.Keys(ids)) {
		var level []Device
		for _, id := range ids[index] {
			if at := slices.IndexFunc(devices, func(d Device) bool { return d.ID == id }); at >= 0 {
				level = append(level, devices[at])
			}
		}
		if len(level) == len(ids[index]) {
			out = append(out, level)
		}
	}
	return out, len(ids) > 0
}

// levelsFor returns the ids of the devices of each level for a target, by index.
// Elements for the target's name replace those for patterns and attributes, of which
// the first that matches counts. Elements with the same index are one level.
func levelsFor(root *etree.Element, target string) map[int][]string {
	found := map[int][]string{}
	kind := ""
	for l := range document.Children(document.Section(root, "fencing-topology"), "fencing-level") {
		index, err := strconv.Atoi(document.Get(l, "index"))
		if err != nil || index < 1 || index > maxLevels || !levelMatches(root, l, target) {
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

// levelKind returns what a level is for, the same for all levels that belong together.
func levelKind(l *etree.Element) string {
	if document.Get(l, "target") != "" {
		return byName
	}
	return strings.Join([]string{document.Get(l, "target-pattern"), document.Get(l, "target-attribute"), document.Get(l, "target-value")}, "\x00")
}

func levelMatches(root, l *etree.Element, target string) bool {
	if t := document.Get(l, "target"); t != "" {
		return strings.EqualFold(t, target)
	}
	if p := document.Get(l, "target-pattern"); p != "" {
		re, err := regexp.Compile("(?i)" + p)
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
			rule.Blocks(n, "instance_attributes", "", &rule.Input{}, attrs)
			return attrs[name] == document.Get(l, "target-value")
		}
	}
	return false
}
