// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package merge

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// A Change is the difference between two configurations. It holds both in flat form, with a stub in place of most
// objects that it leaves alone.
type Change struct {
	before, after *etree.Element
	// missing lists the IDs that the new configuration refers to, but lacks. Those references are the author's own.
	missing []string
	// partial is set if an older release has stored the change. It then also has stubs inside the changed objects.
	partial bool
}

// Diff returns the change that turns the configuration of one document into that of another.
func Diff(before, after *etree.Element) Change {
	c := Change{before: flatten(before), after: flatten(after)}
	for _, r := range danglingReferences(c.after) {
		c.missing = append(c.missing, r.target)
	}
	is := childrenOf(c.after)
	for k, section := range childrenOf(c.before).at {
		if !hasSettings(section) && section.Tag != "nodes" && section.Tag != "fencing-topology" {
			reduceEqualChildren(section, is.at[k])
		}
	}
	reduceEqualChildren(c.before, c.after)
	return c
}

// reduceEqualChildren replaces the children that two versions of an element have in common with stubs. A stub has only
// a name and, for a resource, the list of its members.
func reduceEqualChildren(before, after *etree.Element) {
	is := childrenOf(after)
	for k, a := range childrenOf(before).at {
		if b := is.at[k]; a.Tag != tagPool && a.Tag != "resources" && document.Equal(a, b) {
			for _, e := range []*etree.Element{a, b} {
				members := e.SelectElements(tagMember)
				e.Attr, e.Child = nil, nil
				document.Set(e, "id", k.name)
				for _, m := range members {
					document.Add(e, tagMember, "id", document.ID(m))
				}
			}
		}
	}
}

// Parse is the inverse of [Change.Bytes].
func Parse(data []byte) (Change, error) {
	e, err := document.Parse(data)
	if err != nil {
		return Change{}, fmt.Errorf("merge: parse change: %w", err)
	}
	sides := slices.Collect(document.Children(e, "configuration"))
	if len(sides) != 2 {
		return Change{}, errors.New("merge: parse change: expected two configuration elements")
	}
	for x := range document.All(e, "") {
		document.Unset(x, "merge-whole") // a marker of older releases
	}
	missing, isWhole := document.Lookup(e, "missing")
	return Change{sides[0], sides[1], strings.Fields(missing), !isWhole}, nil
}

// Bytes encodes the change as XML. Clusters store this encoding, so later releases must be able to parse it.
func (c Change) Bytes() []byte {
	e := document.New("change")
	if !c.partial {
		document.Set(e, "missing", strings.Join(c.missing, " "))
	}
	e.AddChild(document.Clone(c.before))
	e.AddChild(document.Clone(c.after))
	return document.Compact(e)
}

// Empty reports whether the change has no effect.
func (c Change) Empty() bool { return document.Equal(c.before, c.after) }

// fillStubs completes both versions of a changed object from a partial change. It takes the parts that the change left
// alone from the object's current version.
func fillStubs(before, after, now *etree.Element) {
	is, here := childrenOf(after), childrenOf(now)
	for k, a := range childrenOf(before).at {
		switch b := is.at[k]; {
		case b == nil || here.at[k] == nil:
		case !document.Equal(a, b):
			fillStubs(a, b, here.at[k])
		case len(a.Attr) == 1 && len(a.Child) == 0 && !document.IsResource(a) && a.Tag != "resources":
			substitute(a, here.at[k])
			substitute(b, here.at[k])
		}
	}
}
