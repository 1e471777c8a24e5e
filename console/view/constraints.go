// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/value"
)

// A Constraint is a constraint described both as a sentence and in the crm language.
type Constraint struct{ ID, Sentence, Text string }

// Constraints lists the constraints that refer to a service or one of its members. If the
// service is nil, it lists all constraints.
func (p *Picture) Constraints(of *Service) []Constraint {
	conf := config.View(p.Root)
	var list []Constraint
	for e := range document.Children(document.Section(p.Root, "constraints"), "") {
		o := grammar.ObjectOf(e, "constraints")
		if o.Kind == nil || of != nil && !slices.ContainsFunc(grammar.Mentions(o), func(id string) bool {
			s := p.Service(id)
			return s != nil && s.Top == of.Top
		}) {
			continue
		}
		list = append(list, Constraint{o.ID, sentence(e), grammar.Text(conf.Context(), o, grammar.Style{OneLine: true})})
	}
	return list
}

func sentence(e *etree.Element) string {
	get := func(name string) string { return document.Get(e, name) }
	sets := setsOf(e)
	who := cmp.Or(inRole(get("rsc"), cmp.Or(get("rsc-role"), get("role"))),
		List(sets), "any resource that matches "+get("rsc-pattern"))
	switch e.Tag {
	case "rsc_location":
		if rule := document.Child(e, "rule"); rule != nil {
			return who + " is placed by a rule with score " + cmp.Or(document.Get(rule, "score"),
				document.Get(rule, "score-attribute"))
		}
		return who + byScore(get("score"), get("node"), " runs on %s whenever it can",
			" prefers %s", " avoids %s", " never runs on %s")
	case "rsc_colocation":
		if len(sets) > 0 {
			return byScore(get("score"), who, "%s run together", "%s prefer to run together", "%s prefer to run apart", "%s run apart")
		}
		return who + byScore(get("score"), inRole(get("with-rsc"), get("with-rsc-role")),
			" runs where %s runs", " prefers to run where %s runs", " avoids the node where %s runs", " never runs where %s runs")
	case "rsc_order":
		return order(e, sets)
	}
	return who + " needs ticket " + get("ticket") + "; if the ticket is lost: " + cmp.Or(get("loss-policy"), "stop")
}

func order(e *etree.Element, sets []string) string {
	does := map[string]string{"": " starts", "start": " starts", "stop": " stops", "promote": " is promoted", "demote": " is demoted"}
	first := document.Get(e, "first-action")
	text := document.Get(e, "then") + does[cmp.Or(document.Get(e, "then-action"), first)] + " after " + document.Get(e,
		"first") + does[first]
	if len(sets) > 0 {
		text = "first " + strings.Join(sets, ", then ")
	}
	switch kind := document.Get(e, "kind"); {
	case kind == "Optional" || kind == "" && document.Get(e, "score") == "0":
		return text + ", if both happen in the same transition"
	case kind == "Serialize":
		return text + ", never at the same time"
	}
	return text
}

// setsOf returns the resources in a constraint's resource sets, as a list of strings for display.
// Each member of a sequential set is a separate string. All members of a non-sequential set share
// one string, in parentheses.
func setsOf(e *etree.Element) []string {
	var out []string
	for set := range document.Children(e, "resource_set") {
		var ids []string
		for ref := range document.Children(set, "resource_ref") {
			ids = append(ids, inRole(document.ID(ref), cmp.Or(document.Get(set, "role"), document.Get(set, "action"))))
		}
		if ordered, ok := value.Bool(document.Get(set, "sequential")); ok && !ordered {
			ids = []string{"(" + strings.Join(ids, ", ") + ")"}
		}
		out = append(out, ids...)
	}
	return out
}

func inRole(id, role string) string {
	if id == "" || role == "" || role == "Started" {
		return id
	}
	return id + " (" + strings.ToLower(role) + ")"
}

func byScore(score, other, always, rather, ratherNot, never string) string {
	switch n, _ := value.Score(score); {
	case n >= value.Infinity:
		return fmt.Sprintf(always, other)
	case n <= -value.Infinity:
		return fmt.Sprintf(never, other)
	case n < 0:
		rather = ratherNot
	}
	return fmt.Sprintf(rather, other) + " (score " + cmp.Or(score, "0") + ")"
}
