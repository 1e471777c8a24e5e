// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package document

import "github.com/beevik/etree"

// maxRefs limits the number of id-ref references that are resolved in one document.
const maxRefs = 10000

// ResolveReferences resolves the id-ref attributes below e, in place. It looks up each referenced element in
// config, and replaces the referring element with a copy of the referenced one.
func ResolveReferences(config, e *etree.Element) {
	if hasRefs(e) {
		refs, index := 0, map[refTarget]*etree.Element{}
		for k := range All(config, "") {
			if key := (refTarget{k.Tag, ID(k)}); key.id != "" && index[key] == nil {
				index[key] = k
			}
		}
		resolveRefs(e, index, &refs, 0)
	}
}

// A refTarget identifies the element that an id-ref refers to. It includes the tag as well as the ID, because a
// cluster node can have the same ID as another element.
type refTarget struct{ tag, id string }

// Resolved returns a version of e in which all id-ref references are resolved. The references are looked up in the
// CIB whose root element is given. Unlike [ResolveReferences], Resolved does not modify e. It returns a copy if e
// contains references, and otherwise e itself. The argument e may be nil.
func Resolved(root, e *etree.Element) *etree.Element {
	if hasRefs(e) {
		e = Clone(e)
		ResolveReferences(Child(root, "configuration"), e)
	}
	return e
}

// hasRefs reports whether any element in the tree has an id-ref attribute.
func hasRefs(e *etree.Element) bool {
	for k := range All(e, "") {
		if _, has := Lookup(k, "id-ref"); has {
			return true
		}
	}
	return false
}

// maxRefDepth limits how deeply id-ref references may be nested.
const maxRefDepth = 16

// resolveRefs replaces each element that has an id-ref attribute with a copy of the referenced
// element.
func resolveRefs(e *etree.Element, index map[refTarget]*etree.Element, refs *int, depth int) {
	if depth > maxRefDepth {
		return
	}
	for i, t := range e.Child {
		k, ok := t.(*etree.Element)
		if !ok {
			continue
		}
		ref, has := Lookup(k, "id-ref")
		target := index[refTarget{k.Tag, ref}]
		if has && target != nil && target != k && *refs < maxRefs {
			*refs++
			cp := Clone(target)
			if name, named := Lookup(k, "name"); named && k.Tag == "nvpair" {
				Set(cp, "name", name)
			}
			e.RemoveChildAt(i)
			e.InsertChildAt(i, cp)
			k = cp
			resolveRefs(k, index, refs, depth+1)
			continue
		}
		resolveRefs(k, index, refs, depth)
	}
}

// AgentOf returns the element that names a primitive's agent. If the primitive refers to a template, the result is
// that template from the resources section, or nil if the template does not exist. Otherwise the result is the
// primitive itself.
func AgentOf(resources, primitive *etree.Element) *etree.Element {
	if id := Get(primitive, "template"); id != "" {
		return ChildWith(resources, "template", "id", id)
	}
	return primitive
}
