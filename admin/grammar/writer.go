// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package grammar

import (
	"cmp"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/words"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/internal/sensitive"
)

// Mask is shown in place of a sensitive value.
const Mask = sensitive.Mask

// A Style controls how objects are formatted.
type Style struct {
	// Hide reports whether the value of the named attribute is sensitive and must be hidden.
	Hide func(name string) bool
	// Refs holds every ID that an id-ref in the configuration points to.
	Refs map[string]bool
	// If the field IDs is true, the text includes the IDs of attribute sets and nvpairs that are the target of an
	// id-ref. Without those IDs, the references would break when the text is loaded into another cluster. (That problem
	// occurs with crmsh's output.) The text also distinguishes a value that equals [Mask] from a hidden one.
	IDs bool
	// OneLine separates clauses with spaces instead of line breaks.
	OneLine bool
	// Paint, if not nil, highlights a word.
	Paint func(Part, string) string
}

// A writer collects the formatted clauses of an object.
type writer struct {
	ctx      *Context
	kind     *Kind
	hide     func(string) bool
	refs     map[string]bool
	ids      bool
	clauses  []string
	needsXML bool
}

func (w *writer) clause(list []string) { w.clauses = append(w.clauses, strings.Join(list, " ")) }

// writeHead writes the first clause and the description.
func (w *writer) writeHead(e *etree.Element, list []string) {
	w.clause(list)
	if text := document.Get(e, "description"); text != "" {
		w.clause([]string{"description=" + words.Quote(text)})
	}
}

// formatIDPrefix formats an ID followed by a colon, such as the "1:" in "node 1: alpha". Other parsers of the crm
// language reject this form if the ID contains a dot or needs quoting. For such an ID, formatIDPrefix records that
// the whole object must be printed as XML.
func (w *writer) formatIDPrefix(id string) string {
	w.needsXML = w.needsXML || !words.Plain(id) || strings.Contains(id, ".")
	return id + ":"
}

// Text formats an object as text that Parse accepts, without a trailing newline.
func Text(ctx *Context, o Object, style Style) string {
	var lines []string
	for _, c := range o.Element.Child {
		if c, ok := c.(*etree.Comment); ok {
			for line := range strings.SplitSeq(strings.TrimSpace(c.Data), "\n") {
				lines = append(lines, "#"+quote.Line(strings.TrimPrefix(strings.TrimSpace(line), "#")))
			}
		}
	}
	w := writer{ctx: ctx, kind: o.Kind, refs: style.Refs, ids: style.IDs}
	if !w.writeObject(o) {
		return strings.Join(append(lines, xmlCommand(o.Element, style)), "\n")
	}
	if style.Hide != nil {
		w.hide, w.clauses = style.Hide, nil
		o.Kind.write(&w, o.Element)
	}
	if style.Paint != nil {
		w.clauses = highlight(o, w.clauses, style.Paint)
	}
	separator := " \\\n\t"
	if style.OneLine {
		separator = " "
	}
	return strings.Join(append(lines, strings.Join(w.clauses, separator)), "\n")
}

// NeedsXML reports whether [Text] has to format an object as an xml command because the crm language cannot
// express the object. For a group or clone, the xml command also contains the definitions of the members.
func NeedsXML(ctx *Context, o Object) bool {
	w := writer{ctx: ctx, kind: o.Kind, ids: true}
	return !w.writeObject(o)
}

// writeObject formats an object as clauses of the crm language, and stores the clauses in w. It returns false if
// the language cannot express the object exactly.
func (w *writer) writeObject(o Object) bool {
	if o.Kind == nil {
		return false
	}
	o.Kind.write(w, o.Element)
	return !w.needsXML && !(w.ids && hasLiteralMask(o.Element)) && w.canRoundTrip(o)
}

// hasLiteralMask reports whether an object, not counting its members, has a value that equals [Mask].
func hasLiteralMask(e *etree.Element) bool {
	return e.Tag == "nvpair" && document.Get(e, "value") == Mask ||
		slices.ContainsFunc(e.ChildElements(), func(child *etree.Element) bool { return !IsResource(child) && hasLiteralMask(child) })
}

// canRoundTrip reports whether reading the clauses, each on a line of its own, reproduces the object.
func (w *writer) canRoundTrip(o Object) bool {
	var j words.Joiner
	var read []words.Command
	for _, clause := range w.clauses {
		read = append(read, j.Add("\t"+clause+` \`)...)
	}
	read = append(read, j.End()...)
	text := strings.Join(w.clauses, " ")
	if len(read) != 1 || read[0].Text != text || read[0].Err() != nil ||
		len(read[0].Findings) > 0 && strings.ContainsFunc(text, words.Invisible) {
		return false
	}
	list, err := words.Split(text)
	if err != nil || strings.HasSuffix(text, `\`) {
		return false
	}
	ctx := *w.ctx
	// Parse with the default OCF provider, heartbeat. The text spells out every other provider.
	ctx.Provider = nil
	again, err := Parse(&ctx, list)
	return err == nil && Alike(o.Element, again.Element)
}

// defaults lists the default attribute values for each element, as alternating names and values.
var defaults = map[string][]string{
	"rule":         {"boolean-op", "and"},
	"resource_set": {"sequential", "true", "require-all", "true"},
	"node":         {"type", "normal"},
	"expression":   {"type", "string"},
}

func isDefault(e *etree.Element, a etree.Attr) bool {
	if e.Tag == "expression" && comparesNumbersByDefault(e) {
		return false
	}
	d := defaults[e.Tag]
	for i := 0; i < len(d); i += 2 {
		if d[i] == a.Key && d[i+1] == a.Value {
			return true
		}
	}
	return false
}

// Alike reports whether two elements are equivalent. It is used to check that converting an element to crm text and
// back loses nothing. The first argument is the original element, and the second is the result of the conversion. Alike
// ignores two things that the text cannot record. The first is most IDs. The second is whether a group's members come
// before or after the group's attribute sets.
func Alike(e, read *etree.Element) bool {
	n := 0
	for _, a := range e.Attr {
		v, ok := document.Lookup(read, a.FullKey())
		switch {
		case isDefault(e, a) && !ok:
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
	members, others := splitChildren(e)
	readMembers, readOthers := splitChildren(read)
	return slices.EqualFunc(others, readOthers, Alike) &&
		slices.EqualFunc(members, readMembers, func(a, b *etree.Element) bool { return document.ID(a) == document.ID(b) })
}

// splitChildren splits an element's children into two lists for [Alike] to compare: the nested resources, and all other
// children. The crm language can attach a comment to a whole object, but not to a part such as an attribute set. If the
// element is such a part, splitChildren returns a dummy element for each XML comment, so that the comparison fails.
func splitChildren(e *etree.Element) (members, others []*etree.Element) {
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
	if e.Parent() != nil && ObjectOf(e, "").Kind == nil { // the position of a rule within its set does not matter
		slices.SortStableFunc(others, func(a, b *etree.Element) int { return cmp.Compare(rulesFirstKey(a), rulesFirstKey(b)) })
	}
	return members, others
}

// rulesFirstKey returns a sort key that puts rules before other elements.
func rulesFirstKey(e *etree.Element) int {
	if e.Tag == "rule" {
		return 0
	}
	return 1
}

// Shown returns a copy of an element for display. Sensitive values are hidden, and attributes that
// have their default value are omitted.
func Shown(e *etree.Element, hide func(string) bool) *etree.Element {
	e = document.Clone(e)
	for x := range document.All(e, "") {
		x.Attr = slices.DeleteFunc(x.Attr, func(a etree.Attr) bool { return a.Key != "type" && isDefault(x, a) })
		if x.Tag == "nvpair" && hide != nil && hide(document.Get(x, "name")) && document.Get(x, "value") != "" {
			document.Set(x, "value", sensitive.Masked(document.Get(x, "value")))
		}
	}
	return e
}
