// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// normalize rewrites a CIB in place so that unpacking has to handle only one syntax. It replaces
// id-ref references with copies, converts master elements to clones, splits constraints that have
// several rules, and converts lifetimes to rules.
func normalize(root *etree.Element) *etree.Element {
	config := document.Child(root, "configuration")
	if config == nil {
		return root
	}
	document.ResolveReferences(config, config)
	for m := range document.All(document.Child(config, "resources"), "") {
		if m.Tag == "master" {
			convertToPromotableClone(m)
		}
	}
	constraints := document.Child(config, "constraints")
	if constraints == nil {
		return root
	}
	var out []etree.Token
	for _, t := range constraints.Child {
		e, ok := t.(*etree.Element)
		if !ok {
			continue
		}
		for _, split := range splitRules(e) {
			out = append(out, foldLifetime(split))
		}
	}
	constraints.Child = nil
	for _, t := range out {
		constraints.AddChild(t)
	}
	return root
}

// supplyExitCodes sets the exit code of each history entry that lacks one. Pacemaker 2.1 reads a missing rc-code as
// 0, and CIBs that were written by hand rely on that. The status section is copied first, because it may be shared.
//
// Quorate's controllers always record the exit code. In their CIB, an entry without it is damaged and must not pass
// for a success, so it stays as it is and [Cluster.newEntry] rejects it.
func (c *Cluster) supplyExitCodes() {
	if c.IsRunByQuorate() || len(entriesWithoutExitCode(c.statusXML)) == 0 {
		return
	}
	at := slices.Index(c.Root.Child, etree.Token(c.statusXML))
	c.Root.Child = slices.Delete(c.Root.Child, at, at+1) // RemoveChild would modify the shared element
	c.statusXML = document.Clone(c.statusXML)
	c.Root.AddChild(c.statusXML)
	for _, op := range entriesWithoutExitCode(c.statusXML) {
		code := ExitOK
		if isPendingEntry(op) {
			code = ExitUnknown
		}
		document.Set(op, "rc-code", strconv.Itoa(int(code)))
	}
}

func entriesWithoutExitCode(status *etree.Element) (found []*etree.Element) {
	for op := range document.All(status, "lrm_rsc_op") {
		if _, ok := document.Lookup(op, "rc-code"); !ok {
			found = append(found, op)
		}
	}
	return found
}

// convertToPromotableClone converts a legacy master element to a promotable clone.
func convertToPromotableClone(m *etree.Element) {
	m.Tag = "clone"
	meta := etree.NewElement("meta_attributes")
	document.Set(meta, "id", document.ID(m)+"-promotable")
	document.Set(meta, "score", "INFINITY")
	p := document.Add(meta, "nvpair")
	document.Set(p, "id", document.ID(m)+"-promotable-true")
	document.Set(p, "name", "promotable")
	document.Set(p, "value", "true")
	m.InsertChildAt(0, meta)
}

// splitRules splits a location constraint into one constraint for each top-level rule.
func splitRules(e *etree.Element) []*etree.Element {
	if e.Tag != "rsc_location" {
		return []*etree.Element{e}
	}
	var rules []*etree.Element
	for r := range document.Children(e, "rule") {
		rules = append(rules, r)
	}
	if len(rules) < 2 {
		return []*etree.Element{e}
	}
	out := make([]*etree.Element, 0, len(rules))
	for i := range rules {
		cp := document.Clone(e)
		document.Set(cp, "id", document.ID(e)+"-"+strconv.Itoa(i+1))
		n := 0
		for j := 0; j < len(cp.Child); {
			if k, ok := cp.Child[j].(*etree.Element); ok && k.Tag == "rule" {
				n++
				if n != i+1 {
					cp.RemoveChildAt(j)
					continue
				}
			}
			j++
		}
		out = append(out, cp)
	}
	return out
}

// foldLifetime removes the legacy <lifetime> element from a constraint. For a location constraint,
// it merges the rules of that element into the constraint's own rule.
func foldLifetime(e *etree.Element) *etree.Element {
	life := document.Child(e, "lifetime")
	if life == nil {
		// The upgrade to schema 4.0 might already have merged a lifetime and the constraint's rule into one outer
		// rule. The upgrade gives that outer rule no score, so copy the score from the inner rule.
		if both := document.Child(e, "rule"); strings.HasSuffix(document.ID(both), "-lifetime-and-rule") {
			inheritScore(both, document.Child(both, "rule"))
		}
		return e
	}
	e.RemoveChild(life)
	if e.Tag != "rsc_location" {
		return e
	}
	id := document.ID(e) + "-lifetime"
	limit := document.New("rule", "id", id, "boolean-op", "or")
	for r := range document.Children(life, "rule") {
		limit.AddChild(document.Clone(r))
	}
	both := document.New("rule", "id", id+"-and", "boolean-op", "and")
	if own := document.Child(e, "rule"); own != nil {
		inheritScore(both, own)
		e.RemoveChild(own)
		both.AddChild(own)
	} else {
		document.Set(both, "score", document.Get(e, "score"))
		document.Add(both, "expression", "id", id+"-node", "attribute", "#uname", "operation", "eq", "value",
			document.Get(e, "node"))
		document.Unset(e, "score")
		document.Unset(e, "node")
	}
	both.AddChild(limit)
	e.AddChild(both)
	return e
}

// inheritScore copies the score and role from an inner location rule to the outer rule, unless the outer rule
// already has a score.
func inheritScore(outer, inner *etree.Element) {
	if document.Get(outer, "score") != "" || document.Get(outer, "score-attribute") != "" {
		return
	}
	for _, name := range []string{"score", "score-attribute", "role"} {
		if v, ok := document.Lookup(inner, name); ok {
			document.Set(outer, name, v)
		}
	}
}
