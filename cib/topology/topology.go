// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package topology reads the fencing levels of a CIB. The package is pure.
package topology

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

// A Level is a list of devices that all have to succeed.
type Level struct {
	Index   int
	Devices []string // the IDs
}

// Of returns the levels of a node, sorted by index. XML elements with the same index form one level.
//
// An element can select its targets by name, by pattern or by node attribute. If any element selects the node by name,
// only such elements are used. Otherwise the first pattern or attribute that matches is chosen, and the second result
// lists the matching elements that are ignored because they have another one.
func Of(root *etree.Element, node string) (levels []Level, ignored []Level) {
	found := map[int][]string{}
	kind := ""
	for l := range document.Children(document.Section(root, "fencing-topology"), "fencing-level") {
		index, err := strconv.Atoi(document.Get(l, "index"))
		if err != nil || index < 1 || !levelMatches(root, l, node) {
			continue
		}
		switch k := levelKind(l); {
		case k == kind:
		case kind == "" || k == byName:
			kind = k
			clear(found)
		default:
			ignored = append(ignored, Level{index, Devices(l)})
			continue
		}
		for _, id := range Devices(l) {
			if !slices.Contains(found[index], id) {
				found[index] = append(found[index], id)
			}
		}
	}
	for _, index := range slices.Sorted(maps.Keys(found)) {
		levels = append(levels, Level{index, found[index]})
	}
	if kind == byName {
		return levels, nil
	}
	return levels, ignored
}

// Devices returns the IDs of the devices of a fencing-level element.
func Devices(level *etree.Element) []string {
	ids := strings.Split(document.Get(level, "devices"), ",")
	for i := range ids {
		ids[i] = strings.TrimSpace(ids[i])
	}
	return ids
}

// Pattern compiles the target-pattern of a fencing-level element. A missing pattern is not an error.
func Pattern(level *etree.Element) (*regexp.Regexp, error) {
	return pattern.CompileFold(document.Get(level, "target-pattern"))
}

// WithInvalidPatterns returns the device IDs of each level whose target-pattern cannot be compiled.
func WithInvalidPatterns(root *etree.Element) [][]string {
	found := map[string][]string{}
	for l := range document.Children(document.Section(root, "fencing-topology"), "fencing-level") {
		if _, err := Pattern(l); err == nil {
			continue
		}
		key := document.Get(l, "index") + " " + document.Get(l, "target-pattern")
		found[key] = append(found[key], Devices(l)...)
	}
	var levels [][]string
	for _, key := range slices.Sorted(maps.Keys(found)) {
		levels = append(levels, found[key])
	}
	return levels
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
		re, err := Pattern(l)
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
