// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package advice

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/value"
)

// An event is the beginning or the completion of an action on a resource.
type event struct {
	rsc, action string
	done        bool
}

// An edge says that one event must happen before another.
type edge struct {
	then event
	by   *etree.Element // the order constraint, or nil for an implicit ordering
	text string
}

// checkOrders checks for cycles of order constraints. The resources in such a cycle cannot start.
func (c *checker) checkOrders() {
	edges := map[event][]edge{}
	add := func(from, to event, by *etree.Element, text string) {
		edges[from] = append(edges[from], edge{to, by, text})
	}
	for e := range document.All(document.Section(c.root, "resources"), "") {
		switch e.Tag {
		case "primitive", "group", "clone", "master", "bundle":
			addImplicitOrders(e, add)
		}
	}
	var starts []event
	for o := range document.Children(document.Section(c.root, "constraints"), "rsc_order") {
		if n, ok := value.Score(document.Get(o, "score")); document.Get(o, "kind") == "Serialize" || ok && n < 0 {
			continue
		}
		for _, p := range c.actionPairs(o) {
			add(event{p.first, p.firstAction, true}, event{p.then, p.thenAction, false}, o,
				p.first+" before "+p.then+" ("+document.ID(o)+")")
			starts = append(starts, event{p.first, p.firstAction, true})
		}
	}
	w := cycleFinder{edges: edges, state: map[event]int{}}
	for _, m := range starts {
		w.walk(m)
	}
	for _, cycle := range w.cycles {
		c.addHint(cycle[len(cycle)-1].by,
			"these order constraints form a cycle, so each action waits for the others: %s: remove one of them",
			formatCycle(cycle))
	}
}

// addImplicitOrders adds the orderings that exist without a constraint: between the actions of
// a resource, and between a resource and its members.
func addImplicitOrders(e *etree.Element, add func(from, to event, by *etree.Element, text string)) {
	id := document.ID(e)
	add(event{id, "start", false}, event{id, "start", true}, nil, "")
	add(event{id, "start", true}, event{id, "promote", false}, nil, "")
	add(event{id, "promote", false}, event{id, "promote", true}, nil, "")
	if e.Tag == "primitive" {
		return
	}
	before := ""
	for m := range document.Children(e, "") {
		if m.Tag != "primitive" && m.Tag != "group" {
			continue
		}
		member := document.ID(m)
		for _, does := range []string{"start", "promote"} {
			add(event{id, does, false}, event{member, does, false}, nil, "")
			add(event{member, does, true}, event{id, does, true}, nil, "")
		}
		if before != "" && e.Tag == "group" {
			add(event{before, "start", true}, event{member, "start", false}, nil, "")
		}
		before = member
	}
}

type pair struct{ first, firstAction, then, thenAction string }

// actionPairs splits an order constraint into pairs of actions. It keeps only starts and
// promotions, because stops and demotions are ordered separately.
func (c *checker) actionPairs(o *etree.Element) []pair {
	action := func(s, other string) string {
		if s == "" {
			return other
		}
		return s
	}
	var list []pair
	join := func(a []string, does string, b []string, thenDoes string) {
		for _, x := range a {
			for _, y := range b {
				list = append(list, pair{x, does, y, thenDoes})
			}
		}
	}
	does := action(document.Get(o, "first-action"), "start")
	join(nonEmpty(document.Get(o, "first")), does, nonEmpty(document.Get(o, "then")), action(document.Get(o, "then-action"), does))
	var last []string
	lastDoes := ""
	for set := range document.Children(o, "resource_set") {
		set = c.resolveRef(set)
		does := action(document.Get(set, "action"), "start")
		var members []string
		for r := range document.Children(set, "resource_ref") {
			members = append(members, document.ID(r))
		}
		if len(members) == 0 {
			continue
		}
		begin, end := members, members
		if s := document.Get(set, "sequential"); s == "" || value.True(s) {
			for i := range members[1:] {
				join(members[i:i+1], does, members[i+1:i+2], does)
			}
			begin, end = members[:1], members[len(members)-1:]
		}
		join(last, lastDoes, begin, does)
		last, lastDoes = end, does
	}
	return slices.DeleteFunc(list, func(p pair) bool {
		up := []string{"start", "promote"}
		return !slices.Contains(up, p.firstAction) || !slices.Contains(up, p.thenAction)
	})
}

func nonEmpty(s string) []string {
	if s == "" {
		return nil
	}
	return []string{s}
}

// These are the states of an event during the depth-first search for cycles.
const (
	visiting = iota + 1
	seen
)

// A cycleFinder finds cycles by depth-first search.
type cycleFinder struct {
	edges  map[event][]edge
	state  map[event]int
	at     []event
	path   []edge // the edges that lead to the event being visited
	cycles [][]edge
}

func (w *cycleFinder) walk(m event) {
	if w.state[m] != 0 {
		return
	}
	w.state[m] = visiting
	w.at = append(w.at, m)
	for _, next := range w.edges[m] {
		w.path = append(w.path, next)
		if w.state[next.then] == visiting {
			w.recordCycle(w.path[slices.Index(w.at, next.then):])
		} else {
			w.walk(next.then)
		}
		w.path = w.path[:len(w.path)-1]
	}
	w.at = w.at[:len(w.at)-1]
	w.state[m] = seen
}

// recordCycle records the order constraints that form a cycle.
func (w *cycleFinder) recordCycle(path []edge) {
	var cycle []edge
	for _, s := range path {
		if s.by != nil {
			cycle = append(cycle, s)
		}
	}
	if len(cycle) > 0 && len(w.cycles) < maxHints {
		w.cycles = append(w.cycles, cycle)
	}
}

func formatCycle(cycle []edge) string {
	var list []string
	for _, s := range cycle {
		list = append(list, s.text)
	}
	return strings.Join(list, ", ")
}
