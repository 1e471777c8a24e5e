// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/internal/nearest"
)

// A Config is an editable copy of the cluster configuration. It also keeps the original version, so
// that the changes can be computed.
type Config struct {
	base *etree.Element // the document as it was read
	root *etree.Element
	seen *etree.Element // see [Config.Seen]; nil if it is the same as base
	// shown holds the objects that the user has seen in a newer version than that in seen.
	shown map[string]*etree.Element
	// This map holds the IDs of the elements that the user has set explicitly. An element is included even if the
	// user set it to the value that it already had.
	stated map[string]bool
	// provider looks up the OCF provider of an agent when the user types only the agent's type.
	provider func(string) string

	objects map[string]*etree.Element // objects by ID; nil if the index must be rebuilt
	ids     map[string]bool           // all IDs in use; nil if the index must be rebuilt
	notes   []string

	warnings []string          // about the text that was read last
	lines    map[[2]string]int // the line of that text that defined each object; never modified once the text is read
}

// New returns a Config that edits a copy of root.
func New(root *etree.Element, provider func(typ string) string) *Config {
	c := &Config{base: root, root: document.Clone(root), provider: provider, stated: map[string]bool{}}
	if c.configuration() == nil {
		document.Add(c.root, "configuration")
	}
	return c
}

// Clone returns a copy of c that can be edited separately.
func (c *Config) Clone() *Config {
	return &Config{
		base: c.base, root: document.Clone(c.root), seen: c.seen, shown: maps.Clone(c.shown),
		stated: maps.Clone(c.stated), provider: c.provider, lines: c.lines,
	}
}

// Root returns the document with all changes applied.
func (c *Config) Root() *etree.Element { return c.root }

// Base returns the document as it was read.
func (c *Config) Base() *etree.Element { return c.base }

// Seen returns the CIB on which the user based the edits. It is the same as [Config.Base], unless [Config.CatchUp]
// has since merged in other clients' changes.
func (c *Config) Seen() *etree.Element { return cmp.Or(c.seen, c.base) }

func (c *Config) configuration() *etree.Element { return document.Child(c.root, "configuration") }

// Changed reports whether the configuration has been changed after it was read. Reordering the objects within a
// section does not count as a change, unless the objects are fencing levels or sets of options (property,
// rsc_defaults or op_defaults).
func (c *Config) Changed() bool {
	before, now := document.Child(c.base, "configuration"), c.configuration()
	if document.Equal(c.base, c.root) {
		return false
	}
	if before == nil || len(before.ChildElements()) != len(now.ChildElements()) {
		return true
	}
	for _, section := range now.ChildElements() {
		old := document.Child(before, section.Tag)
		if old == nil || len(old.Child) != len(section.Child) || section.Tag == "fencing-topology" && !document.Equal(old, section) {
			return true
		}
		byID := map[string]*etree.Element{}
		for _, e := range old.ChildElements() {
			byID[document.ID(e)] = e
		}
		for _, e := range section.ChildElements() {
			if was := byID[document.ID(e)]; was == nil || !document.Equal(was, e) {
				return true
			}
		}
	}
	return len(c.movedOptionSets()) > 0
}

// Context returns the facts about the configuration that package grammar needs to parse and format
// objects.
func (c *Config) Context() *grammar.Context {
	ctx := &grammar.Context{Provider: c.providerOf, OldACL: usesOldACLSyntax(document.Get(c.root, "validate-with"))}
	for n := range document.Children(c.section("nodes", false), "node") {
		ctx.Nodes = append(ctx.Nodes, document.Get(n, "uname"))
	}
	return ctx
}

// providerOf returns the OCF provider to use when the user gives only an agent's type. If the configuration already
// uses ocf:heartbeat:TYPE, the result is "heartbeat", even if that agent is not installed on this machine. This rule is
// needed because the shell omits "ocf:heartbeat:" when it prints a resource. If the user loads the printed text again,
// the bare type must still mean ocf:heartbeat, even if another provider has an agent of that type.
func (c *Config) providerOf(typ string) string {
	const omitted = "heartbeat"
	if c.provider == nil {
		return omitted
	}
	installed := c.provider(typ)
	if installed == omitted {
		return omitted
	}
	for e := range document.All(c.section("resources", false), "") {
		if document.Get(e, "type") == typ && document.Get(e, "provider") == omitted {
			return omitted
		}
	}
	return installed
}

// usesOldACLSyntax reports whether the named schema is older than 2.0.
func usesOldACLSyntax(name string) bool {
	return schema.Known(name) && len(name) > len("pacemaker-0") && name[len("pacemaker-")] < '2' && name != "none"
}

// sectionOrder lists the sections of a CIB configuration in document order.
var sectionOrder = []string{
	"crm_config", "nodes", "resources", "constraints", "tags", "fencing-topology", "rsc_defaults", "op_defaults", "acls", "alerts",
}

// section returns a section of the configuration. If the section is missing, it returns an
// empty element. That element is added to the configuration only if the argument create is
// true.
func (c *Config) section(name string, create bool) *etree.Element {
	conf := c.configuration()
	if e := document.Child(conf, name); e != nil {
		return e
	}
	e := document.New(name)
	if create {
		conf.AddChild(e)
	}
	return e
}

// Objects lists the objects in document order. Nested resources follow their parents.
func (c *Config) Objects() []grammar.Object {
	var out []grammar.Object
	var inside func(e *etree.Element, section string)
	inside = func(e *etree.Element, section string) {
		for _, child := range e.ChildElements() {
			if o := grammar.ObjectOf(child, section); o.Kind != nil && (e.Tag == section || grammar.IsResource(child)) {
				out = append(out, o)
				inside(child, section)
			}
		}
	}
	for _, s := range c.configuration().ChildElements() {
		if s.Tag == "fencing-topology" {
			out = append(out, grammar.ObjectOf(s, ""))
			continue
		}
		inside(s, s.Tag)
	}
	return out
}

// Sort sorts objects for display, by kind and then by ID. Option sets of the same kind, such as two rsc_defaults sets,
// are an exception and keep their relative order. The order of these sets determines their precedence. If Sort
// reordered them, saving the displayed text and loading it again would change the precedence. The set
// cib-bootstrap-options takes precedence regardless of its position. Sort puts that set first, which is where crmsh
// usually shows it.
func Sort(list []grammar.Object) {
	setRank := func(o grammar.Object) int {
		if o.Element.Tag == "cluster_property_set" && o.ID == "cib-bootstrap-options" {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(list, func(a, b grammar.Object) int {
		if a.Kind == b.Kind && isOptions(a) {
			return cmp.Compare(setRank(a), setRank(b))
		}
		return cmp.Or(cmp.Compare(a.Kind.Rank, b.Kind.Rank), cmp.Compare(a.ID, b.ID))
	})
}

// Document builds a CIB that contains only the listed objects. If a listed resource is in a group or
// clone, the whole group or clone is included. If the second argument is true, the CIB contains the
// entire configuration.
func (c *Config) Document(list []grammar.Object, all bool) *etree.Element {
	root := document.New("cib")
	root.Attr = slices.Clone(c.root.Attr)
	conf := document.Add(root, "configuration")
	for i, name := range sectionOrder {
		if i < 4 {
			document.Add(conf, name)
		}
	}
	chosen := map[*etree.Element]bool{}
	for _, o := range list {
		chosen[outermost(o.Element)] = true
	}
	for _, name := range sectionOrder {
		section := document.Child(c.configuration(), name)
		if section == nil {
			continue
		}
		out := document.Child(conf, name)
		if out == nil {
			out = document.New(name)
		}
		for _, templates := range []bool{true, false} {
			for _, e := range section.ChildElements() {
				if (all || chosen[e] || chosen[section]) && (e.Tag == "template") == templates {
					out.AddChild(document.Clone(e))
				}
			}
		}
		if out.Parent() == nil && len(out.Child) > 0 {
			conf.AddChild(out)
		}
	}
	return root
}

// Refs returns the set of IDs that are the target of an id-ref.
func (c *Config) Refs() map[string]bool {
	out := map[string]bool{}
	for e := range document.All(c.configuration(), "") {
		if ref := document.Get(e, "id-ref"); ref != "" {
			out[ref] = true
		}
	}
	return out
}

// Find returns the object with the given ID. A node can also be found by its name. If a
// remote node and its connection resource share the ID, Find returns the resource.
func (c *Config) Find(id string) (grammar.Object, bool) {
	if c.objects == nil {
		c.objects = map[string]*etree.Element{}
		for _, o := range slices.Backward(c.Objects()) {
			if o.Kind.Name != "node" || c.objects[o.ID] == nil {
				c.objects[o.ID] = o.Element
			}
		}
	}
	if e := c.objects[id]; e != nil {
		return grammar.ObjectOf(e, ""), true
	}
	return c.findNode(id)
}

// findCounterpart is given an object that belongs to another configuration, and finds the corresponding object in c.
// Nodes are matched by name, and all other objects by ID.
func (c *Config) findCounterpart(o grammar.Object) (grammar.Object, bool) {
	if o.Kind.Name == "node" {
		return c.findNode(document.Get(o.Element, "uname"))
	}
	old, ok := c.Find(o.ID)
	return old, ok && old.Kind.Name != "node"
}

func (c *Config) findNode(name string) (grammar.Object, bool) {
	for n := range document.Children(c.section("nodes", false), "node") {
		if document.Get(n, "uname") == name {
			return grammar.ObjectOf(n, ""), true
		}
	}
	return grammar.Object{}, false
}

// Missing is the error for a reference to an object that does not exist.
type Missing struct {
	ID, Nearest string
	Kind        string // the kind of object expected, or "" for any
	By          string // the object that contains the reference, or "" if the user typed the ID
}

// Error implements error.
func (m *Missing) Error() string {
	text := fmt.Sprintf("%s %s does not exist", cmp.Or(m.Kind, "object"), m.ID)
	if m.By != "" {
		text = fmt.Sprintf("%s refers to missing object %s", m.By, m.ID)
	}
	if m.Nearest != "" {
		text += "; did you mean " + m.Nearest + "?"
	}
	return text
}

// Word returns the name of the missing object as the user typed it.
func (m *Missing) Word() string { return m.ID }

// Missing returns an error saying that no object has the given ID.
func (c *Config) Missing(id string) error { return c.missing(id, "") }

func (c *Config) missing(id, by string) *Missing {
	var known []string
	for _, o := range c.Objects() {
		known = append(known, o.ID)
	}
	return &Missing{ID: id, By: by, Nearest: nearest.Word(id, known)}
}

// Taken reports whether an id is in use.
func (c *Config) Taken(id string) bool { return c.taken(id) }

func (c *Config) taken(id string) bool {
	if c.ids == nil {
		c.ids = map[string]bool{}
		for e := range document.All(c.configuration(), "") {
			if !isReference(e) {
				c.ids[document.ID(e)] = true
			}
		}
	}
	return c.ids[id]
}

// isReference reports whether an element is a reference, such as <resource_ref>. The id attribute of
// such an element holds the ID of another element.
func isReference(e *etree.Element) bool {
	switch e.Tag {
	case "resource_ref", "obj_ref", "role_ref", grammar.Member:
		return true
	case "role":
		return e.Parent() != nil && e.Parent().Tag != "acls"
	}
	return false
}

// assignIDs assigns IDs to the child elements of an object that is being added to
// the configuration.
func (c *Config) assignIDs(e, old *etree.Element) {
	c.taken("")
	if id := document.ID(e); id != "" {
		c.ids[id] = true
	}
	for x := range document.All(e, "") {
		if id := document.ID(x); id != "" && !isReference(x) {
			c.ids[id] = true
		}
	}
	grammar.Name(e, old, c.taken, func(id string) { c.ids[id] = true })
}

// invalidate discards the indexes, so that they are rebuilt on next use.
func (c *Config) invalidate() { c.objects, c.ids = nil, nil }
