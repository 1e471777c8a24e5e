// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
)

// Update adds objects to the configuration, replacing those with the same IDs. Nodes and sets of options
// (property, rsc_defaults and op_defaults) are merged instead of replaced. If Update fails, the configuration is
// unchanged.
func (c *Config) Update(list []grammar.Object) error {
	if err := c.Unmask(list); err != nil {
		return err
	}
	return c.Load(func() error { return c.update(list) })
}

func (c *Config) update(list []grammar.Object) error {
	loaded := optionsIn(list)
	update := func(o grammar.Object) error { return c.applyOne(o, true) }
	if err := c.apply(c.flatten(list, false), func(o grammar.Object) error { return c.state(o, update) }); err != nil {
		return err
	}
	c.orderOptionSets(list)
	c.noteOverriddenOptions(loaded)
	return nil
}

// apply calls the given function once for each listed object. Members are passed before the group or clone that
// contains them. The list must not contain nested resources. If any call fails, apply restores the previous
// configuration.
func (c *Config) apply(list []grammar.Object, add func(grammar.Object) error) error {
	if err := c.checkRepeated(list); err != nil {
		return err
	}
	before, stated := document.Clone(c.root), maps.Clone(c.stated)
	slices.SortStableFunc(list, func(a, b grammar.Object) int { return cmp.Compare(loadOrder(a), loadOrder(b)) })
	c.releaseMovedMembers(list)
	for _, o := range list {
		if err := add(o); err != nil {
			c.root, c.stated, c.notes = before, stated, nil
			c.invalidate()
			return c.atLine(o, err)
		}
		// Adding a group can delete a constraint as a side effect, and leaves a note that tells the user about the
		// deletion. If the current object is such a constraint, the constraint has just been added again, so remove the
		// note.
		c.notes = slices.DeleteFunc(c.notes, func(text string) bool { return text == danglingNote(o) })
	}
	c.markRemoteNodes()
	return nil
}

// releaseMovedMembers takes each resource that the list moves to another group, clone or bundle out of its present one,
// if the list also redefines that one without the resource. The order of the two definitions then does not matter.
func (c *Config) releaseMovedMembers(list []grammar.Object) {
	defined := map[string]*etree.Element{}
	for _, o := range list {
		if grammar.IsResource(o.Element) {
			defined[o.ID] = o.Element
		}
	}
	for _, o := range list {
		for m := range document.Children(o.Element, grammar.Member) {
			rsc, ok := c.Find(document.ID(m))
			if !ok || !grammar.IsResource(rsc.Element.Parent()) {
				continue
			}
			from := rsc.Element.Parent()
			next := defined[document.ID(from)]
			if next != nil && document.ChildWith(next, grammar.Member, "id", rsc.ID) == nil {
				c.section("resources", true).AddChild(rsc.Element)
				c.noteDeparture(from, rsc.ID)
			}
		}
	}
}

// checkRepeated looks for objects that the input defines more than once. For most objects, it only adds a note
// that the earlier definition is ignored. If the fencing topology is defined more than once, checkRepeated returns
// an error, because ignoring the earlier definition would lose fencing levels. Without those levels, the cluster
// could consider a node fenced while the node still has power.
func (c *Config) checkRepeated(list []grammar.Object) error {
	seen := map[string]grammar.Object{}
	var replaced []string
	for _, o := range list {
		if isOptions(o) || o.Kind.Name == "node" {
			continue
		}
		if earlier, ok := seen[o.ID]; ok && !grammar.Alike(earlier.Element, o.Element) {
			if o.Kind.Name == "fencing_topology" {
				return errors.New("fencing_topology is defined more than once: put the levels of all nodes into one definition")
			}
			replaced = append(replaced, o.ID)
		}
		seen[o.ID] = o
	}
	for _, id := range replaced {
		c.note("%s is defined twice, so its earlier definition is ignored", id)
	}
	return nil
}

// loadOrder returns the sort key that puts members before the groups, clones and bundles that
// contain them.
func loadOrder(o grammar.Object) int {
	switch o.Kind.Name {
	case "node", "rsc_template", "primitive":
		return 0
	case "group":
		return 1
	case "ms", "clone", "bundle":
		return 2
	}
	return 3
}

// applyOne adds an object to the configuration, and replaces any existing object with the same ID. If the argument
// merge is true and the object is a node or a set of options, the new definition is merged into the existing
// object instead. The existing object then keeps any values that the new definition omits.
func (c *Config) applyOne(o grammar.Object, merge bool) error {
	old, ok := c.findCounterpart(o)
	switch {
	case !ok || merge && (isOptions(o) || o.Kind.Name == "node"):
		return c.create(o)
	case old.Kind != o.Kind && !(grammar.IsResource(o.Element) && grammar.IsResource(old.Element)):
		return fmt.Errorf("Cannot create %s with ID '%s': Found existing %s with same ID.", o.Kind.Name, o.ID, old.Kind.Name)
	case c.has(o):
		return nil
	}
	if o.Kind.Name == "node" {
		document.Set(o.Element, "id", old.ID)
	}
	if merge && o.Kind.Name == grammar.FencingTopology {
		c.noteLostLevels(old.Element, o.Element)
	}
	return c.put(o, old.Element)
}

// noteLostLevels compares the old fencing topology with the new one. If a fencing target has levels only in the old
// topology, the method adds a note that tells the user. This loss is dangerous for a node with two power supplies:
// without levels, the cluster considers the node fenced as soon as a single fence device succeeds.
func (c *Config) noteLostLevels(old, next *etree.Element) {
	kept := levelTargets(next)
	for _, target := range levelTargets(old) {
		if !slices.Contains(kept, target) {
			c.note("the new fencing_topology removes the levels of %s; to keep those levels, "+
				"include them in the new definition", target)
		}
	}
}

// levelTargets returns the targets of the levels in a fencing topology, without duplicates. A target is a node
// name, a pattern, or a node attribute with its value.
func levelTargets(topology *etree.Element) []string {
	var targets []string
	for level := range document.Children(topology, "fencing-level") {
		attribute := document.Get(level, "target-attribute") + "=" + document.Get(level, "target-value")
		targets = append(targets, cmp.Or(document.Get(level, "target"), document.Get(level, "target-pattern"), attribute))
	}
	slices.Sort(targets)
	return slices.Compact(targets)
}

// The has method reports whether the configuration already contains an object that is identical to o. If o is a
// group or clone, o must contain [grammar.Member] placeholders instead of the real member resources.
func (c *Config) has(o grammar.Object) bool {
	old, ok := c.findCounterpart(o)
	return ok && grammar.Alike(withMemberPlaceholders(old.Element), o.Element)
}

// withMemberPlaceholders returns a copy of an element in which nested resources are replaced by
// [grammar.Member] placeholders.
func withMemberPlaceholders(e *etree.Element) *etree.Element {
	e = document.Clone(e)
	extractMembers(e)
	return e
}

func extractMembers(e *etree.Element) []*etree.Element {
	var inside []*etree.Element
	for _, child := range e.ChildElements() {
		if child.Tag != grammar.Member && grammar.IsResource(child) {
			at := child.Index()
			e.RemoveChildAt(at)
			e.InsertChildAt(at, document.New(grammar.Member, "id", document.ID(child)))
			inside = append(inside, child)
		}
	}
	return inside
}

// A definition is one occurrence of an object in the input that is being loaded. It records whether the occurrence
// is nested in another object's XML.
type definition struct {
	grammar.Object
	inside string // the ID of the object whose XML contains the definition, or ""
}

// unnest turns nested resources, as they appear in XML, into separate definitions.
func unnest(o grammar.Object, inside string) []definition {
	var out []definition
	if o.Element.Parent() != nil {
		o.Element = document.Clone(o.Element)
	}
	for _, child := range extractMembers(o.Element) {
		out = append(out, unnest(grammar.ObjectOf(child, "resources"), o.ID)...)
	}
	return append(out, definition{o, inside})
}

// flatten turns nested resources into separate objects.
//
// The input can define the same resource twice: once nested in the parent's XML, and once at the top level. In
// that case flatten normally keeps the top-level definition. The exception is a list that comes from an editor: if
// the user changed only the nested definition, flatten keeps the nested definition.
func (c *Config) flatten(list []grammar.Object, edited bool) []grammar.Object {
	var all []definition
	for _, o := range list {
		all = append(all, unnest(o, "")...)
	}
	chosen := map[string]definition{}
	for _, d := range all {
		if !grammar.IsResource(d.Element) {
			continue
		}
		other, repeated := chosen[d.ID]
		wins := !repeated || d.inside == ""
		if repeated && edited && c.has(d.Object) != c.has(other.Object) {
			wins = !c.has(d.Object)
		}
		if wins {
			chosen[d.ID] = d
		}
	}
	var out []grammar.Object
	for _, d := range all {
		switch best, ok := chosen[d.ID]; {
		case !ok || !grammar.IsResource(d.Element) || d == best || d.inside == "" && best.inside == "":
			out = append(out, d.Object)
		case !grammar.Alike(d.Element, best.Element) && !c.has(d.Object):
			c.note("%s is defined twice, so its definition inside %s is ignored", d.ID, d.inside)
		}
	}
	return out
}

// Replace deletes all objects except the nodes, and then adds the listed objects. A resource or constraint that existed
// before keeps its relative position in the CIB, because the scheduler uses this order to break ties. The order of the
// list is ignored for these objects. The list might come from a saved file, and such a file is sorted by ID instead of
// having the CIB's order.
func (c *Config) Replace(list []grammar.Object) error {
	if err := c.Unmask(list); err != nil {
		return err
	}
	return c.Load(func() error { return c.replaceAll(list) })
}

func (c *Config) replaceAll(list []grammar.Object) error {
	before := document.Clone(c.root)
	c.Erase(false)
	if err := c.update(list); err != nil {
		c.root = before
		c.invalidate()
		return err
	}
	for _, name := range []string{"resources", "constraints"} {
		restoreOrder(c.section(name, false), document.Section(before, name))
	}
	return nil
}

// restoreOrder sorts the elements of a section into the order that they had in an earlier version of the section.
// Elements that were added since that version come last.
func restoreOrder(section, old *etree.Element) {
	fromEnd := map[string]int{}
	for e := range document.Children(old, "") {
		fromEnd[document.ID(e)] = len(old.Child) - e.Index()
	}
	place := func(t etree.Token) int {
		e, _ := t.(*etree.Element)
		return fromEnd[document.ID(e)]
	}
	slices.SortStableFunc(section.Child, func(a, b etree.Token) int { return cmp.Compare(place(b), place(a)) })
	section.ReindexChildren()
}

// Push makes the configuration contain exactly the listed objects. It does not touch unchanged objects, so
// unchanged resources keep running.
//
// A set of options, such as the cluster properties, is normally merged into the existing set with the same ID. An
// option that the list omits therefore keeps its value. However, if the existing set has a rule or score and the
// new definition does not, Push replaces the whole set.
//
// By default, Push keeps nodes that are missing from the list. It deletes them only if the last argument is true.
// Deleting a node is rarely useful: the cluster adds the node again, so the only effect is that the node loses its
// attributes.
func (c *Config) Push(list []grammar.Object, nodes bool) error {
	if err := c.Unmask(list); err != nil {
		return err
	}
	return c.Load(func() error { return c.push(list, nodes) })
}

func (c *Config) push(list []grammar.Object, nodes bool) error {
	before, stated := document.Clone(c.root), maps.Clone(c.stated)
	old := slices.DeleteFunc(c.Objects(), func(o grammar.Object) bool { return o.Kind.Name == "node" && !nodes })
	list = c.flatten(list, false)
	loaded := optionsIn(list)
	push := func(o grammar.Object) error { return c.applyOne(o, !c.omitsRuleOrScore(o)) }
	if err := c.apply(list, func(o grammar.Object) error { return c.state(o, push) }); err != nil {
		return err
	}
	if err := c.deleteUnlisted(old, list); err != nil {
		c.root, c.stated, c.notes = before, stated, nil
		c.invalidate()
		return err
	}
	c.orderOptionSets(list)
	c.noteOverriddenOptions(loaded)
	return nil
}

// omitsRuleOrScore compares a new definition of a set of options with the existing set that has the same ID. It
// reports whether the existing set has a rule or a score that the new definition lacks.
func (c *Config) omitsRuleOrScore(o grammar.Object) bool {
	old, ok := c.findCounterpart(o)
	return ok && isOptions(o) && (document.Child(old.Element, "rule") != nil && document.Child(o.Element, "rule") == nil ||
		document.Get(old.Element, "score") != "" && document.Get(o.Element, "score") == "")
}

// deleteUnlisted deletes each object that appears in the old list but not in the new list. Deleting a template also
// deletes the primitives that use it. deleteUnlisted therefore returns an error if the new list omits a template but
// keeps a primitive that uses it.
func (c *Config) deleteUnlisted(old, list []grammar.Object) error {
	keep := map[*etree.Element]bool{}
	for _, o := range list {
		if now, ok := c.findCounterpart(o); ok {
			keep[now.Element] = true
		}
	}
	old = slices.DeleteFunc(slices.Clone(old), func(o grammar.Object) bool {
		now, ok := c.findCounterpart(o)
		return !ok || keep[now.Element]
	})
	for _, o := range old {
		for _, user := range c.TemplateUsers(o.ID) {
			if !slices.ContainsFunc(old, func(deleted grammar.Object) bool { return deleted.ID == user }) {
				return fmt.Errorf("cannot delete the template %s, because %s still uses it", o.ID, user)
			}
		}
	}
	// Delete the constraints first. If a group were deleted first, its constraints would be copied to its members,
	// and the copies would remain.
	constraints := slices.DeleteFunc(slices.Clone(old), func(o grammar.Object) bool { return o.Kind.Section != "constraints" })
	for _, o := range slices.Concat(constraints, old) {
		now, ok := c.findCounterpart(o) // the object may already have been deleted along with another one
		if !ok {
			continue
		}
		if o.Kind.Name == "node" {
			c.remove(now.Element)
		} else {
			c.dissolve(now)
		}
	}
	return nil
}

// Exchange applies the changes that the user made in an editor or with a filter command. The first
// list holds the objects before the edit, and the second holds them afterward. Objects that are
// missing from the second list are deleted.
//
// Each object that was shown in the editor is replaced by its first definition in the edited list. All other
// definitions in the edited list are treated like commands typed at the prompt. If such a definition names an existing
// node or set of options, it is merged into that object. If it names an existing object of any other kind, Exchange
// returns an error.
func (c *Config) Exchange(old, list []grammar.Object) error {
	if err := c.Unmask(list); err != nil {
		return err
	}
	c.MarkShown(old)
	return c.Load(func() error { return c.exchange(old, list) })
}

func (c *Config) exchange(old, list []grammar.Object) error {
	before := document.Clone(c.root)
	old, list = c.withMembersShownAsXML(old), c.flatten(list, true)
	replaceable := map[[2]string]bool{}
	for _, o := range old {
		replaceable[identity(o)] = true
	}
	shown, edited := maps.Clone(replaceable), optionsIn(list)
	err := c.apply(list, func(o grammar.Object) error {
		if !replaceable[identity(o)] && !c.has(o) {
			return c.create(o)
		}
		delete(replaceable, identity(o))
		return c.applyOne(o, false)
	})
	if err != nil {
		return err
	}
	if err := c.deleteUnlisted(old, list); err != nil {
		c.root, c.notes = before, nil
		c.invalidate()
		return err
	}
	c.orderOptionSets(slices.DeleteFunc(list, func(o grammar.Object) bool { return !shown[identity(o)] }))
	c.noteOverriddenOptions(edited)
	return nil
}

// identity returns the name of a node, or the ID of any other object. Nodes have their own namespace.
func identity(o grammar.Object) [2]string {
	if o.Kind.Name == "node" {
		return [2]string{"node", document.Get(o.Element, "uname")}
	}
	return [2]string{"", o.ID}
}

// withMembersShownAsXML returns the listed objects, plus the members of each listed group or clone that is printed
// as XML. [Config.Text] prints an object as XML if the crm language cannot express it, and the XML includes the
// definitions of the members.
func (c *Config) withMembersShownAsXML(list []grammar.Object) []grammar.Object {
	out, ctx := slices.Clone(list), c.Context()
	for _, o := range list {
		now, ok := c.findCounterpart(o)
		if ok && slices.ContainsFunc(now.Element.ChildElements(), grammar.IsResource) && grammar.NeedsXML(ctx, now) {
			out = append(out, resourcesIn(now.Element)...)
		}
	}
	return out
}

// DocumentObjects returns the objects that [Config.Document] includes for the given list. These are the listed
// objects themselves, every group, clone or bundle that contains a listed object, and all members of those groups,
// clones and bundles.
func (c *Config) DocumentObjects(list []grammar.Object) []grammar.Object {
	chosen := map[*etree.Element]bool{}
	for _, o := range list {
		chosen[outermost(o.Element)] = true
	}
	return slices.DeleteFunc(c.Objects(), func(o grammar.Object) bool { return !chosen[outermost(o.Element)] })
}

// resourcesIn returns the resources that are nested in an element, at any depth.
func resourcesIn(e *etree.Element) []grammar.Object {
	var out []grammar.Object
	for inner := range document.All(e, "") {
		if inner != e && grammar.IsResource(inner) {
			out = append(out, grammar.ObjectOf(inner, "resources"))
		}
	}
	return out
}

// Text formats objects in the crm language.
func (c *Config) Text(list []grammar.Object, style grammar.Style) string {
	ctx := c.Context()
	if style.Refs == nil {
		style.Refs = c.Refs()
	}
	var b strings.Builder
	for _, o := range list {
		b.WriteString(grammar.Text(ctx, o, style) + "\n")
	}
	return b.String()
}
