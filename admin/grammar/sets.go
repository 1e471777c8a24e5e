// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package grammar

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/words"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/sensitive"
)

// A clause maps a keyword, such as params, to the XML tag of the attribute set that it introduces.
type clause struct{ word, tag string }

var (
	resourceSets  = []clause{{"params", "instance_attributes"}, {"meta", "meta_attributes"}, {"utilization", "utilization"}}
	nodeSets      = []clause{{"attributes", "instance_attributes"}, {"utilization", "utilization"}}
	alertSets     = []clause{{"attributes", "instance_attributes"}, {"meta", "meta_attributes"}}
	operationSets = []clause{{"op_params", "instance_attributes"}, {"op_meta", "meta_attributes"}}
)

// atKeyword reports whether the next word is a keyword that ends an attribute set.
func (r *reader) atKeyword() bool {
	return slices.ContainsFunc(r.kind.ends, func(k string) bool { return strings.EqualFold(r.peek(), k) })
}

// parseSets parses zero or more attribute sets. If the argument implicit is true, the first set
// needs no keyword, as when "params" is omitted from a primitive.
func (r *reader) parseSets(parent *etree.Element, list []clause, implicit bool) error {
	if implicit && r.more() && !r.atKeyword() {
		if err := r.parseSet(parent, list[0].tag); err != nil {
			return err
		}
	}
	for found := true; found; {
		found = false
		for _, c := range list {
			if r.accept(c.word) {
				found = true
				if err := r.parseSet(parent, c.tag); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// parseSet parses one attribute set: [$id=ID] [SCORE:] [rule …]… [NAME[=VALUE]]…, or
// $id-ref=ID.
func (r *reader) parseSet(parent *etree.Element, tag string) error {
	e := document.Add(parent, tag)
	if ref, ok := r.takeVariable("id-ref", false); ok {
		document.Set(e, "id-ref", ref)
		return nil
	}
	if id, ok := r.takeVariable("id", false); ok {
		document.Set(e, "id", id)
	}
	r.takeScore(e)
	if err := r.parseRules(e); err != nil {
		return err
	}
	for r.more() && !r.atKeyword() {
		if err := r.parsePair(e); err != nil {
			return err
		}
	}
	return nil
}

// parsePair parses NAME=VALUE, a bare NAME, $ID:NAME=VALUE for a pair with an explicit ID, or @ID[:NAME]
// for a reference to another pair.
func (r *reader) parsePair(set *etree.Element) error {
	w := r.peek()
	if ref, ok := strings.CutPrefix(w, "@"); ok && ref != "" && !strings.Contains(ref, "=") {
		r.at++
		id, name, named := strings.Cut(ref, ":")
		nv := document.Add(set, "nvpair", "id-ref", id)
		if named {
			document.Set(nv, "name", name)
		}
		return nil
	}
	name, value, valued := strings.Cut(w, "=")
	id := ""
	if rest, ok := strings.CutPrefix(name, "$"); ok {
		if id, name, ok = strings.Cut(rest, ":"); !ok {
			return r.fail("expected $ID:NAME=VALUE")
		}
	}
	if name == "" {
		return r.fail("unknown arguments: %s", r.rest())
	}
	r.at++
	nv := document.Add(set, "nvpair", "name", name)
	if valued {
		document.Set(nv, "value", value)
	}
	if id != "" {
		document.Set(nv, "id", id)
	}
	return nil
}

// writeSet formats an attribute set, preceded by its keyword.
func (w *writer) writeSet(word string, e *etree.Element) {
	line := []string{word}
	if ref := document.Get(e, "id-ref"); ref != "" {
		w.clause(append(line, "$id-ref="+words.Quote(ref)))
		return
	}
	if id := document.ID(e); w.ids && w.refs[id] {
		line = append(line, "$id="+words.Quote(id))
	}
	if s := scoreText(e); s != "" {
		line = append(line, s)
	}
	for rule := range document.Children(e, "rule") {
		line = append(line, w.formatRule(rule)...)
	}
	for nv := range document.Children(e, "nvpair") {
		line = append(line, w.pair(nv))
	}
	w.clause(line)
}

func (w *writer) pair(nv *etree.Element) string {
	name := document.Get(nv, "name")
	if ref := document.Get(nv, "id-ref"); ref != "" {
		if name != "" {
			ref += ":" + name
		}
		return "@" + ref
	}
	value, ok := document.Lookup(nv, "value")
	id := ""
	if w.ids && w.refs[document.ID(nv)] {
		id = "$" + document.ID(nv) + ":"
	}
	if !ok {
		return id + name
	}
	if w.hide != nil && w.hide(name) {
		value = sensitive.Masked(value)
	}
	return id + name + "=" + words.Quote(value)
}

// writeIfSet formats an element if it is one of the listed kinds of attribute set, and reports whether
// it was.
func (w *writer) writeIfSet(e *etree.Element, list []clause) bool {
	for _, c := range list {
		if e.Tag == c.tag {
			w.writeSet(c.word, e)
			return true
		}
	}
	return false
}
