// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package grammar

import (
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// defaultSets holds the default attribute set ID for each of the commands property, rsc_defaults
// and op_defaults.
var defaultSets = map[string]string{"property": "cib-bootstrap-options", "rsc_defaults": "rsc-options", "op_defaults": "op-options"}

// readProperties parses [$id=SET|SET:] [rule …] NAME=VALUE….
func readProperties(r *reader) (*etree.Element, error) {
	e := document.New("meta_attributes")
	if r.kind.Name == "property" {
		e.Tag = "cluster_property_set"
	}
	id, ok := r.takeVariable("id", false)
	if w := r.peek(); !ok && len(w) > 1 && strings.HasSuffix(w, ":") && !strings.Contains(w, "=") {
		id = strings.TrimSuffix(r.take(), ":")
	}
	if id == "" {
		id = defaultSets[r.kind.Name]
	}
	document.Set(e, "id", id)
	if err := r.parseRules(e); err != nil {
		return nil, err
	}
	for r.more() {
		name, value, ok := strings.Cut(r.peek(), "=")
		switch {
		case !ok || name == "":
			return nil, r.fail("unknown arguments: %s, expected NAME=VALUE", r.rest())
		case value == "":
			return nil, r.fail("empty value for %s is not allowed", name)
		}
		document.Add(e, "nvpair", "name", name, "value", value)
		r.at++
	}
	return e, nil
}

func writeProperties(w *writer, e *etree.Element) {
	w.clause([]string{w.kind.Name, w.formatIDPrefix(document.ID(e))})
	for _, c := range e.ChildElements() {
		if c.Tag == "rule" {
			w.clause(w.formatRule(c))
		} else {
			w.clause([]string{w.pair(c)})
		}
	}
}

// FencingTopology is both the kind and the ID of the single object that holds all fencing levels.
const FencingTopology = "fencing_topology"

// A target identifies the nodes that a fencing level applies to. The fields "attr" and "value" hold the name and
// value of the level's XML attribute, such as target="node1". The field "name" holds the target as it is written
// in the crm language, such as "node1:".
type target struct{ attr, value, name string }

func targetOf(level *etree.Element) target {
	if attr := document.Get(level, "target-attribute"); attr != "" {
		return target{"target-attribute", attr, "attr:" + attr + "=" + document.Get(level, "target-value")}
	}
	if p := document.Get(level, "target-pattern"); p != "" {
		return target{"target-pattern", p, "pattern:" + p}
	}
	return target{"target", document.Get(level, "target"), document.Get(level, "target") + ":"}
}

// readTopology parses a fencing topology. The syntax is either DEVICES…, which applies to all nodes, or TARGET
// DEVICES…, which applies to one target. Each DEVICES word is a comma-separated list of fence devices, and defines
// one fencing level.
func readTopology(r *reader) (*etree.Element, error) {
	e := document.New("fencing-topology")
	var at []string // the attributes of the target
	// The map "levels" counts the fencing levels of each target. If a target is named twice, its numbering continues.
	target, levels := "", map[string]int{}
	level := func(attrs []string, index int, devices string) {
		document.Add(e, "fencing-level", append(append([]string{}, attrs...), "index", itoa(index), "devices", devices)...)
	}
	if w := r.peek(); r.more() && !isTarget(w) {
		if len(r.ctx.Nodes) == 0 {
			return nil, &ValueError{"the fencing levels have no target, " +
				"and the configuration has no nodes yet to use as the default; put a node name or pattern:.* before the devices"}
		}
		for _, node := range r.ctx.Nodes {
			for i, devices := range r.words[r.at:] {
				level([]string{"target", node}, i+1, devices)
			}
		}
		r.at = len(r.words)
	}
	for r.more() {
		w := r.take()
		if !isTarget(w) {
			levels[target]++
			level(at, levels[target], w)
			continue
		}
		target = w
		if p, ok := strings.CutPrefix(w, "pattern:"); ok {
			at = []string{"target-pattern", p}
		} else if a, ok := strings.CutPrefix(w, "attr:"); ok {
			name, value, ok := strings.Cut(a, "=")
			if !ok {
				return nil, &ValueError{"the target " + w + " has no value; use the form attr:NAME=VALUE"}
			}
			at = []string{"target-attribute", name, "target-value", value}
		} else {
			at = []string{"target", strings.TrimSuffix(w, ":")}
		}
	}
	return e, nil
}

func isTarget(w string) bool {
	return len(w) > 1 && strings.HasSuffix(w, ":") || strings.HasPrefix(w, "attr:") || strings.HasPrefix(w, "pattern:")
}

func writeTopology(w *writer, e *etree.Element) {
	var order []target
	levels := map[target][]string{}
	for _, l := range e.ChildElements() {
		t := targetOf(l)
		if levels[t] == nil {
			order = append(order, t)
		}
		levels[t] = append(levels[t], document.Get(l, "devices"))
	}
	if isUniformTopology(order, levels, w.ctx.Nodes) {
		w.writeHead(e, append([]string{FencingTopology}, levels[order[0]]...))
		return
	}
	w.writeHead(e, []string{FencingTopology})
	for _, t := range order {
		w.clause(append([]string{t.name}, levels[t]...))
	}
}

// isUniformTopology reports whether every cluster node has the same fencing levels, and the
// topology has no other targets.
func isUniformTopology(order []target, levels map[target][]string, nodes []string) bool {
	if len(order) == 0 || len(order) != len(nodes) {
		return false
	}
	for i, t := range order {
		if t.attr != "target" || t.value != nodes[i] || strings.Join(levels[t], " ") != strings.Join(levels[order[0]], " ") {
			return false
		}
	}
	return true
}
