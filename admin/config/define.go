// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
)

// Define runs a command that defines an object. If the object is an existing node or an existing set of options
// (property, rsc_defaults or op_defaults), the new values are merged into the existing object.
func (c *Config) Define(list []string) error {
	o, err := grammar.Parse(c.Context(), list)
	if err != nil {
		return err
	}
	if _, loaded := c.lines[identity(o)]; loaded { // the object no longer comes from that line
		c.lines = maps.Clone(c.lines)
		delete(c.lines, identity(o))
	}
	if err := c.Unmask([]grammar.Object{o}); err != nil {
		return err
	}
	typed := optionsIn([]grammar.Object{o})
	if err := c.state(o, c.create); err != nil {
		return err
	}
	c.noteOverriddenOptions(typed)
	if o.Kind.Name == "node" || o.Kind.Name == "bundle" || c.remoteNodeOf(o.Element) != "" {
		c.markRemoteNodes()
	}
	return nil
}

// An option is a value in a set of options (property, rsc_defaults or op_defaults).
type option struct{ set, name, value string }

// optionsIn returns the options that the listed objects define.
func optionsIn(list []grammar.Object) (out []option) {
	for _, o := range list {
		for nv := range document.Children(o.Element, "nvpair") { // only sets of options contain nvpairs directly
			out = append(out, option{o.ID, document.Get(nv, "name"), document.Get(nv, "value")})
		}
	}
	return out
}

// noteOverriddenOptions adds a note for each listed option that another set overrides.
func (c *Config) noteOverriddenOptions(list []option) {
	for _, o := range list {
		if set, ok := c.Find(o.set); ok {
			c.noteOverridden(set.Element, o.name, o.value)
		}
	}
}

// dropSynonyms prevents an option from being set under two different names. It takes an existing attribute set and
// the attribute set that the user typed. If the existing set stores one of the typed options under a synonym,
// dropSynonyms removes the synonym's nvpair from the existing set.
func (c *Config) dropSynonyms(set, typed *etree.Element) {
	for nv := range document.Children(typed, "nvpair") {
		name := document.Get(nv, "name")
		if other := options.Synonym(set, name); other != nil && options.Synonym(typed, name) == nil {
			c.note("%s replaces %s, which is the same option", name, document.Get(other, "name"))
			set.RemoveChild(other)
		}
	}
}

func (c *Config) create(o grammar.Object) error {
	if o.Kind.Name == "node" {
		return c.mergeNode(o)
	}
	old, exists := c.findCounterpart(o) // nodes have their own namespace
	switch {
	case exists && isOptions(o) && old.Kind == o.Kind:
		c.dropSynonyms(old.Element, o.Element)
		c.mergePairs(old.Element, o.Element)
		return nil
	case exists && isOptions(o):
		return fmt.Errorf("the ID %s already belongs to a %s, so it cannot be used for a %s set",
			o.ID, old.Kind.Name, o.Kind.Name)
	case exists:
		text := fmt.Sprintf("Cannot create %s with ID '%s': Found existing %s with same ID.", o.Kind.Name, o.ID, old.Kind.Name)
		if o.Kind.Name == grammar.FencingTopology {
			text += " Use 'edit' to change the existing topology, or load a definition that lists the levels of all nodes."
		}
		return errors.New(text)
	}
	return c.put(o, nil)
}

func isOptions(o grammar.Object) bool {
	return o.Kind.Name == "property" || o.Kind.Name == "rsc_defaults" || o.Kind.Name == "op_defaults"
}

// put adds an object to the configuration. If the argument old is not nil, it is the XML element that the object
// replaces. If the object is a group or clone, put moves the members' XML elements into the object's element.
func (c *Config) put(o grammar.Object, old *etree.Element) error {
	e := o.Element
	members, err := c.members(o, old)
	if err != nil {
		return err
	}
	c.resolveIDRefs(e)
	if old == nil {
		c.assignIDs(e, nil)
		section := c.configuration()
		if o.Kind.Section != "" {
			section = c.section(o.Kind.Section, true)
		}
		section.AddChild(e)
		if c.objects != nil {
			c.objects[o.ID] = e
		}
	} else {
		c.replace(old, e)
	}
	var ids []string
	for i, m := range members {
		at := document.ChildWith(e, grammar.Member, "id", document.ID(m)).Index()
		e.RemoveChildAt(at)
		e.InsertChildAt(at, members[i])
		ids = append(ids, document.ID(m))
		if old == nil && m.Tag == "group" {
			c.mergeMembersInSets(m)
		}
	}
	if old == nil && len(ids) > 0 {
		c.transferConstraints(ids, e)
	}
	return nil
}

// replace replaces an object's old XML element with the new element e. Each descendant of e gets the ID of the
// corresponding descendant of the old element. If the old element is a group or clone, any member that e does not
// list becomes a top-level resource.
func (c *Config) replace(old, e *etree.Element) {
	// Update the indexes in place. Rebuilding them for each object would make loading a file quadratic.
	c.taken("")
	for x := range document.All(withMemberPlaceholders(old), "") {
		if !isReference(x) {
			delete(c.ids, document.ID(x))
		}
	}
	if id := grammar.ObjectOf(old, "").ID; c.objects[id] == old {
		c.objects[id] = e
	}
	c.assignIDs(e, old)
	substitute(old, e)
	resources := c.section("resources", true)
	for _, child := range old.ChildElements() {
		if grammar.IsResource(child) && document.ChildWith(e, grammar.Member, "id", document.ID(child)) == nil {
			resources.AddChild(child)
			c.noteDeparture(e, document.ID(child))
		}
	}
}

// members looks up the resources that an object lists as its members.
func (c *Config) members(o grammar.Object, old *etree.Element) ([]*etree.Element, error) {
	var out []*etree.Element
	for m := range document.Children(o.Element, grammar.Member) {
		rsc, ok := c.Find(document.ID(m))
		if !ok || rsc.Kind.Section != "resources" {
			return nil, c.missing(document.ID(m), o.ID)
		}
		above := rsc.Element.Parent()
		if above.Tag != "resources" && above != old {
			in := grammar.ObjectOf(above, "")
			return nil, fmt.Errorf("Cannot create %s:%s: Child %s:%s already in %s:%s",
				o.Kind.Name, o.ID, rsc.Kind.Name, rsc.ID, in.Kind.Name, in.ID)
		}
		if rsc.Kind.Name != "primitive" && rsc.Kind.Name != "group" {
			return nil, fmt.Errorf("%s %s: cannot contain the %s %s", o.Kind.Name, o.ID, rsc.Kind.Name, rsc.ID)
		}
		out = append(out, rsc.Element)
	}
	return out, nil
}

// resolveIDRefs rewrites each id-ref that names an object instead of an attribute set. For example, if
// web is a primitive, <meta_attributes id-ref="web"/> is changed to refer to web's first
// meta_attributes element.
func (c *Config) resolveIDRefs(e *etree.Element) {
	for x := range document.All(e, "") {
		ref := document.Get(x, "id-ref")
		if ref == "" || x.Tag == "nvpair" {
			continue
		}
		o, ok := c.Find(ref)
		if !ok || o.Element.Tag == x.Tag {
			continue
		}
		for part := range document.All(o.Element, x.Tag) {
			if id := document.ID(part); id != "" {
				document.Set(x, "id-ref", id)
				break
			}
		}
	}
}

// mergeNode adds a node, or merges its settings into the existing node of that name.
func (c *Config) mergeNode(o grammar.Object) error {
	name, id := document.Get(o.Element, "uname"), o.ID
	old, ok := c.findNode(name)
	if !ok {
		// Reject a name that differs only in case from the name of an existing node. No machine would ever join
		// under the new name, so the cluster would try to fence the new node at startup. Fence devices ignore
		// case, so the device would power off the existing node instead.
		for _, known := range c.Context().Nodes {
			if strings.EqualFold(known, name) {
				return fmt.Errorf("node %s differs only in case from the existing node %s; use that spelling", name, known)
			}
		}
		if other, used := c.Find(id); used && id != "" && (other.Kind == o.Kind || id != name) {
			return fmt.Errorf("node %s cannot have id %s, because node %s already has it",
				name, id, document.Get(other.Element, "uname"))
		}
		if id == "" {
			o.ID = name
			o.Element.Attr = slices.Insert(o.Element.Attr, 0, etree.Attr{Key: "id", Value: name})
		}
		defer c.invalidate() // a remote node's connection resource may have the same ID
		return c.put(o, nil)
	}
	if id != "" && id != old.ID {
		return fmt.Errorf("node %s already has the id %s, which cannot be changed to %s", name, old.ID, id)
	}
	for _, attr := range []string{"type", "description"} {
		if v := document.Get(o.Element, attr); v != "" {
			document.Set(old.Element, attr, v)
		}
	}
	document.Set(o.Element, "id", old.ID)
	c.resolveIDRefs(o.Element)
	c.assignIDs(o.Element, nil)
	c.mergeSets(old.Element, o.Element)
	return nil
}

// mergeSets merges the attribute sets of a node's new definition into the node's existing entry. A new set can
// match several existing sets. In that case the sets are paired in order: the first new set is merged into the
// first matching set, the second into the second, and so on. This pairing ensures that saving a node and loading
// it again changes nothing.
func (c *Config) mergeSets(node, typed *etree.Element) {
	used := map[*etree.Element]bool{}
	for _, set := range typed.ChildElements() {
		like := slices.DeleteFunc(matchingSets(node, set), func(have *etree.Element) bool { return used[have] })
		if len(like) == 0 {
			node.AddChild(set)
			used[set] = true
			continue
		}
		used[like[0]] = true
		if document.Get(set, "id-ref") != "" {
			continue
		}
		for nv := range document.Children(set, "nvpair") {
			// Also update this attribute in the remaining matching sets, because an old value in one of them could
			// override the new value.
			for _, other := range like[1:] {
				have := document.ChildWith(other, "nvpair", "name", document.Get(nv, "name"))
				if value, valued := document.Lookup(nv, "value"); valued && document.ID(have) != "" {
					document.Set(have, "value", value)
				}
			}
		}
		c.mergePairs(like[0], set)
	}
}

// matchingSets searches a node's existing attribute sets, and returns the sets that match a new set. An existing set
// matches if it has the same tag, id-ref and rule as the new set. If the new set has a score, the scores must be equal
// too. The caller merges the new set into a matching set, so that defining a node twice does not create duplicate sets.
func matchingSets(node, set *etree.Element) []*etree.Element {
	score := document.Get(set, "score")
	return slices.DeleteFunc(slices.Collect(document.Children(node, set.Tag)), func(have *etree.Element) bool {
		return document.Get(have, "id-ref") != document.Get(set, "id-ref") || score != "" && document.Get(have, "score") != score ||
			!equalIgnoringIDs(document.Child(have, "rule"), document.Child(set, "rule"))
	})
}

// equalIgnoringIDs reports whether two elements are equal apart from their IDs. Either may be nil.
func equalIgnoringIDs(have, typed *etree.Element) bool {
	if have == nil || typed == nil {
		return have == typed
	}
	return grammar.Alike(have, withoutIDs(typed))
}

// withoutIDs returns a copy of an element, with the id attribute removed from the element and from all its
// descendants.
func withoutIDs(e *etree.Element) *etree.Element {
	e = document.Clone(e)
	for x := range document.All(e, "") {
		document.Unset(x, "id")
	}
	return e
}

// mergePairs merges the name-value pairs of the second attribute set into the first. If the second set has a rule
// or a score, that rule or score is copied too.
func (c *Config) mergePairs(into, from *etree.Element) {
	if score, ok := document.Lookup(from, "score"); ok {
		document.Set(into, "score", score)
	}
	document.Set(from, "id", document.ID(into))
	c.assignIDs(from, nil)
	merged := map[*etree.Element]bool{}
	for _, x := range from.ChildElements() {
		have := document.Child(into, "rule")
		if ref := document.Get(x, "id-ref"); x.Tag == "nvpair" && document.Get(x, "name") == "" {
			have = findNamelessReference(into, ref)
		} else if x.Tag != "rule" {
			have = nextNamed(into, x, merged)
		}
		merged[have], merged[x] = true, true
		switch value, valued := document.Lookup(x, "value"); {
		case have == nil:
			into.AddChild(x)
		case valued && document.Get(have, "id-ref") == "":
			document.Set(have, "value", value)
		case !equalIgnoringIDs(have, x):
			into.InsertChildAt(have.Index(), x)
			into.RemoveChild(have)
		}
	}
}

// nextNamed searches an attribute set for a child with the same tag and name as x, and returns nil if there is none. If
// several children match, nextNamed prefers the first child that the caller has not merged yet. Repeated calls
// therefore return children of the same name in order. As a result, if a saved set is loaded again, each child is
// merged into its own original, and nothing changes.
func nextNamed(set, x *etree.Element, merged map[*etree.Element]bool) *etree.Element {
	name := document.Get(x, "name")
	for have := range document.Children(set, x.Tag) {
		if document.Get(have, "name") == name && !merged[have] {
			return have
		}
	}
	return document.ChildWith(set, x.Tag, "name", name)
}

// findNamelessReference searches a set for an nvpair that has the given id-ref and no name attribute. It returns
// nil if there is none.
func findNamelessReference(set *etree.Element, id string) *etree.Element {
	for nv := range document.Children(set, "nvpair") {
		if document.Get(nv, "id-ref") == id && document.Get(nv, "name") == "" {
			return nv
		}
	}
	return nil
}

// AddMonitor adds a recurring monitor to a primitive.
func (c *Config) AddMonitor(list []string) error {
	m, err := grammar.ParseMonitor(list)
	if err != nil {
		return err
	}
	o, ok := c.Find(m.Resource)
	switch {
	case !ok || o.Kind.Name == "node":
		return c.missing(m.Resource, "")
	case o.Kind.Name != "primitive":
		return fmt.Errorf("%s is not a primitive", m.Resource)
	}
	interval := document.Get(m.Op, "interval")
	if len(operations(o.Element, "monitor", interval)) > 0 {
		return fmt.Errorf("%s already has a monitor op with interval %s", m.Resource, interval)
	}
	c.AddOperation(o, m.Op)
	return nil
}

// substitute puts the element e in the place of old. A removal and an insertion would both renumber all later siblings,
// so those siblings are hidden in the meantime.
func substitute(old, e *etree.Element) {
	parent := old.Parent()
	all := parent.Child
	parent.Child = all[:old.Index()+1]
	parent.RemoveChild(old)
	parent.AddChild(e)
	all[e.Index()], parent.Child = e, all
}
