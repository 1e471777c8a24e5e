// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package merge

import (
	"cmp"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/internal/sensitive"
)

// A Conflict is an object that is no longer as the author of a change saw it.
type Conflict struct {
	Object string // the ID of a resource, constraint or set, or the name of a node or section
	Name   string // the attribute of a node or set of options, or "" for the object as a whole
	// Difference says what has happened to the object, such as "port=2 (was port=1)". Secrets are masked.
	Difference string
}

const deleted = "deleted"

// String returns OBJECT or OBJECT.NAME.
func (c Conflict) String() string { return strings.TrimSuffix(c.Object+"."+c.Name, ".") }

// IsDeletion reports whether the object no longer exists.
func (c Conflict) IsDeletion() bool { return c.Difference == deleted }

// Conflicts is the error for a change that cannot be applied.
type Conflicts []Conflict

// Error lists the objects with their differences, on one line.
func (list Conflicts) Error() string {
	var parts []string
	for _, c := range list {
		parts = append(parts, c.String()+" has changed since: "+c.Difference)
	}
	return quote.Line(strings.Join(parts, "; "))
}

// Objects returns the names of the objects, separated by commas.
func (list Conflicts) Objects() string {
	var names []string
	for _, c := range list {
		names = append(names, c.String())
	}
	return quote.Line(strings.Join(names, ", "))
}

// newConflict is like [Describe] for an element of a flat configuration.
func newConflict(seen, now *etree.Element) Conflict {
	return Describe(label(objectOf(cmp.Or(now, seen))), seen, now)
}

// Describe returns the conflict for an element that differs from the version that the author saw. The element is the
// named object or one of its settings. One of the versions may be nil.
func Describe(object string, seen, now *etree.Element) Conflict {
	e, c := cmp.Or(now, seen), Conflict{Object: object}
	if e.Tag == "nvpair" {
		c.Name = document.Get(e, "name")
	}
	old, current := wordsOf(seen), wordsOf(now)
	lost := slices.DeleteFunc(slices.Clone(old), func(w word) bool { return slices.Contains(current, w) })
	gained := slices.DeleteFunc(slices.Clone(current), func(w word) bool { return slices.Contains(old, w) })
	switch {
	case now == nil:
		c.Difference = deleted
	case seen == nil:
		c.Difference = strings.TrimSpace("added " + join(gained))
	case len(lost) > 0 && len(gained) > 0:
		c.Difference = join(gained) + " (was " + join(lost) + ")"
	case len(lost) > 0:
		c.Difference = "removed " + join(lost)
	case len(gained) > 0:
		c.Difference = "added " + join(gained)
	default:
		c.Difference = "its order, comments or IDs differ"
	}
	return c
}

// objectOf returns the child of a section that contains an element.
func objectOf(e *etree.Element) *etree.Element {
	for p := e.Parent(); p != nil && p.Parent() != nil && (p.Parent().Tag != "configuration" || !isList(p)); p = e.Parent() {
		e = p
	}
	return e
}

func label(e *etree.Element) string { return cmp.Or(document.Get(e, "uname"), document.ID(e), e.Tag) }

// A word is one setting of an object. The field within names the operation that it belongs to, if any.
type word struct{ within, name, value string }

func wordsOf(object *etree.Element) (words []word) {
	for e := range document.All(object, "") {
		switch {
		case e.Tag == "nvpair":
			words = append(words, word{"", document.Get(e, "name"), document.Get(e, "value")})
		case e.Tag == tagComment, e.Tag == tagText:
		case slices.Contains(referenceAttrs[e.Tag], "id"), e.Tag == "member":
			words = append(words, word{"", "member", document.ID(e)})
		default:
			for _, a := range e.Attr {
				if a.Key != "id" && (a.Key != "name" || e.Tag != "op") {
					words = append(words, word{document.Get(e, "name"), a.Key, a.Value})
				}
			}
		}
	}
	return words
}

func join(words []word) string {
	var texts []string
	for _, w := range words {
		texts = append(texts, strings.TrimPrefix(w.within+"."+w.name, ".")+"="+sensitive.Shown(w.name, w.value))
	}
	return strings.Join(texts, " ")
}
