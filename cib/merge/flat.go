// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package merge

import (
	"cmp"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// Configurations are merged in a flat form, in which all resources are siblings below one "pool" element. A "member"
// element marks the original location of each resource, and comments and text are turned into elements. A resource can then be
// compared without its members, and wherever it is.
const (
	tagPool    = "merge-pool"
	tagMember  = "merge-member"
	tagComment = "merge-comment"
	tagText    = "merge-text"
)

// flatten returns the flat form of a document's configuration.
func flatten(root *etree.Element) *etree.Element {
	var resources []*etree.Element
	var flat func(e *etree.Element) *etree.Element
	flat = func(e *etree.Element) *etree.Element {
		out := shallowCopy(e)
		for _, token := range e.Child {
			switch c := token.(type) {
			case *etree.Comment:
				document.Add(out, tagComment, "id", c.Data)
			case *etree.CharData:
				if !c.IsWhitespace() {
					document.Add(out, tagText, "text", c.Data)
				}
			case *etree.Element:
				if inner := flat(c); document.IsResource(c) {
					document.Add(out, tagMember, "id", document.ID(c))
					resources = append(resources, inner)
				} else {
					out.AddChild(inner)
				}
			}
		}
		return out
	}
	out := flat(cmp.Or(document.Child(root, "configuration"), document.New("configuration")))
	slices.SortStableFunc(resources, func(a, b *etree.Element) int { return cmp.Compare(document.ID(a), document.ID(b)) })
	pool := document.Add(out, tagPool)
	for _, r := range resources {
		pool.AddChild(r)
	}
	return out
}

// shallowCopy copies an element without its children.
func shallowCopy(e *etree.Element) *etree.Element {
	out := document.New(e.FullTag())
	for _, a := range e.Attr {
		document.Set(out, a.FullKey(), a.Value)
	}
	return out
}

// substitute replaces an element with a copy of another.
func substitute(old, e *etree.Element) {
	parent, at := old.Parent(), old.Index()
	parent.RemoveChildAt(at)
	parent.InsertChildAt(at, document.Clone(e))
}

// assemble converts the flat form back into a configuration.
func assemble(flat *etree.Element) *etree.Element {
	pool := resourcesOf(flat)
	var fill func(e *etree.Element) *etree.Element
	fill = func(e *etree.Element) *etree.Element {
		out := shallowCopy(e)
		for c := range document.Children(e, "") {
			switch id := document.ID(c); c.Tag {
			case tagPool:
			case tagComment:
				out.AddChild(etree.NewComment(id))
			case tagText:
				out.AddChild(etree.NewText(document.Get(c, "text")))
			case tagMember:
				if r := pool[id]; r != nil {
					delete(pool, id) // a damaged change must not cause an endless recursion
					out.AddChild(fill(r))
				}
			default:
				out.AddChild(fill(c))
			}
		}
		return out
	}
	return fill(flat)
}

// resourcesOf returns the resources of a flat configuration by ID.
func resourcesOf(flat *etree.Element) map[string]*etree.Element {
	out := map[string]*etree.Element{}
	for r := range document.Children(document.Child(flat, tagPool), "") {
		out[document.ID(r)] = r
	}
	return out
}

// parentsOf maps the ID of each member of a group, clone or bundle in a flat configuration to the ID of its parent.
func parentsOf(flat *etree.Element) map[string]string {
	out := map[string]string{}
	for m := range document.All(document.Child(flat, tagPool), tagMember) {
		out[document.ID(m)] = document.ID(m.Parent())
	}
	return out
}

// A childKey identifies an element among its siblings.
type childKey struct {
	tag, name string
	nth       int
}

// siblings holds the children of an element in order, with their keys.
type siblings struct {
	keys []childKey
	at   map[childKey]*etree.Element
}

func childrenOf(e *etree.Element) siblings {
	s := siblings{at: map[childKey]*etree.Element{}}
	seen := map[childKey]int{}
	for c := range document.Children(e, "") {
		k := childKey{tag: c.Tag, name: cmp.Or(document.ID(c), document.Get(c, "id-ref"))}
		switch {
		case c.Tag == "nvpair":
			k.name = cmp.Or(document.Get(c, "name"), k.name)
		case e.Tag == tagPool: // resources with the same ID match even if their tags differ
			k.tag = ""
		}
		seen[k]++
		k.nth = seen[k]
		s.keys, s.at[k] = append(s.keys, k), c
	}
	return s
}

// commonKeys returns the keys that occur in all three lists of siblings, in the receiver's order.
func (s siblings) commonKeys(a, b siblings) []childKey {
	return slices.DeleteFunc(slices.Clone(s.keys), func(k childKey) bool { return a.at[k] == nil || b.at[k] == nil })
}
