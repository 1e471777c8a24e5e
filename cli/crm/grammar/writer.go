// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package grammar

import (
	"cmp"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/crm/words"
)

// hidden stands for a value that is not shown.
const hidden = "******"

// A Style says how objects are written.
type Style struct {
	// Hide reports whether the value of a name is not for everybody's eyes.
	Hide func(name string) bool
	// Refs are the ids that something in the configuration refers to.
	Refs map[string]bool
	// IDs also writes the ids of sets and pairs that something refers to. The classic text
	// leaves them out, and loses the reference where it is read elsewhere.
	IDs bool
	// OneLine leaves out the line ends between clauses.
	OneLine bool
	// Paint, where it is set, returns how a word is shown.
	Paint func(Part, string) string
}

// A writer gathers the clauses of an object.
type writer struct {
	ctx       *Context
	kind      *Kind
	hide      func(string) bool
	refs      map[string]bool
	ids       bool
	clauses   []string
	unsayable bool
}

func (w *writer) clause(list []string) { w.clauses = append(w.clauses, strings.Join(list, " ")) }

// head writes the first clause and the description.
func (w *writer) head(e *etree.Element, list []string) {
	w.clause(list)
	if text := document.Get(e, "description"); text != "" {
		w.clause([]string{"description=" + words.Quote(text)})
	}
}

// prefix writes an id that stands before others, as in ID: NAME. Other readers of the
// language take only simple ones there.
func (w *writer) prefix(id string) string {
	w.unsayable = w.unsayable || !words.Plain(id) || strings.Contains(id, ".")
	return id + ":"
}

// Text writes an object as text that Parse reads, without a line end at the end.
func Text(ctx *Context, o Object, style Style) string {
	var lines []string
	for _, c := range o.Element.Child {
		if c, ok := c.(*etree.Comment); ok {
			lines = append(lines, "#"+strings.TrimPrefix(strings.TrimSpace(c.Data), "#"))
		}
	}
	w := writer{ctx: ctx, kind: o.Kind, refs: style.Refs, ids: style.IDs}
	if o.Kind != nil {
		o.Kind.write(&w, o.Element)
	}
	if o.Kind == nil || w.unsayable || !w.readsBack(o) {
		return strings.Join(append(lines, rawText(o.Element, style)), "\n")
	}
	if style.Hide != nil {
		w.hide, w.clauses = style.Hide, nil
		o.Kind.write(&w, o.Element)
	}
	if style.Paint != nil {
		w.clauses = painted(o, w.clauses, style.Paint)
	}
	parting := " \\\n\t"
	if style.OneLine {
		parting = " "
	}
	return strings.Join(append(lines, strings.Join(w.clauses, parting)), "\n")
}

// readsBack reports whether the clauses say all that the object is.
func (w *writer) readsBack(o Object) bool {
	list, err := words.Split(strings.Join(w.clauses, " "))
	if err != nil {
		return false
	}
	ctx := *w.ctx
	ctx.Provider = nil // a name without one has been written for heartbeat
	again, err := Parse(&ctx, list)
	return err == nil && Alike(o.Element, again.Element)
}

// defaults are attributes that say what holds without them.
var defaults = map[string][]string{
	"rule":         {"boolean-op", "and"},
	"resource_set": {"sequential", "true", "require-all", "true"},
	"node":         {"type", "normal"},
	"expression":   {"type", "string"},
}

func isDefault(tag string, a etree.Attr) bool {
	d := defaults[tag]
	for i := 0; i < len(d); i += 2 {
		if d[i] == a.Key && d[i+1] == a.Value {
			return true
		}
	}
	return false
}

// Alike reports whether an object is what was read from a text. The text leaves out most
// ids, and where the members of a group stand between its sets.
func Alike(e, read *etree.Element) bool {
	n := 0
	for _, a := range e.Attr {
		v, ok := document.Lookup(read, a.FullKey())
		switch {
		case isDefault(e.Tag, a) && !ok:
			continue
		case a.Key == "id" && !ok:
			continue
		case !ok || v != a.Value:
			return false
		}
		n++
	}
	if e.Tag != read.Tag || n != len(read.Attr) {
		return false
	}
	members, others := parts(e)
	readMembers, readOthers := parts(read)
	return slices.EqualFunc(others, readOthers, Alike) &&
		slices.EqualFunc(members, readMembers, func(a, b *etree.Element) bool { return document.ID(a) == document.ID(b) })
}

// parts returns the resources inside of an element and its other children. A comment
// further inside has no place in the text.
func parts(e *etree.Element) (members, others []*etree.Element) {
	for _, c := range e.Child {
		switch c := c.(type) {
		case *etree.Element:
			if IsResource(c) {
				members = append(members, c)
			} else {
				others = append(others, c)
			}
		case *etree.Comment:
			if ObjectOf(e, "").Kind == nil {
				others = append(others, document.New("!"))
			}
		}
	}
	if e.Parent() != nil && ObjectOf(e, "").Kind == nil { // where the rule of a set stands does not matter
		slices.SortStableFunc(others, func(a, b *etree.Element) int { return cmp.Compare(rules(a), rules(b)) })
	}
	return members, others
}

// rules is 0 for a rule and 1 for others.
func rules(e *etree.Element) int {
	if e.Tag == "rule" {
		return 0
	}
	return 1
}

// rawText writes an object as XML in the language.
func rawText(e *etree.Element, style Style) string {
	shown := Shown(e, style.Hide)
	if style.IDs && e.Parent() != nil && e.Parent().Tag == "op_defaults" { // else it is read as one of rsc_defaults
		above := document.New("op_defaults")
		above.AddChild(shown)
		shown = above
	}
	if style.OneLine {
		return "xml " + string(document.Compact(shown))
	}
	text := strings.TrimRight(string(document.Format(shown)), "\n")
	return "xml " + strings.ReplaceAll(text, "\n", " \\\n")
}

// Shown copies an element for people's eyes: without the values that are to be hidden, and
// without attributes that say what holds without them.
func Shown(e *etree.Element, hide func(string) bool) *etree.Element {
	e = document.Clone(e)
	for x := range document.All(e, "") {
		x.Attr = slices.DeleteFunc(x.Attr, func(a etree.Attr) bool { return a.Key != "type" && isDefault(x.Tag, a) })
		if x.Tag == "nvpair" && hide != nil && hide(document.Get(x, "name")) && document.Get(x, "value") != "" {
			document.Set(x, "value", hidden)
		}
	}
	return e
}
