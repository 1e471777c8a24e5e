// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/crm/grammar"
	"github.com/quorate/quorate/cli/crm/words"
)

// ReadText reads objects that are written in the language of the shell. All that is wrong
// with them is in the error, with the lines.
func (c *Config) ReadText(r io.Reader) ([]grammar.Object, error) {
	ctx := c.Context()
	var out []grammar.Object
	var wrong []error
	for cmd, err := range words.Commands(r) {
		if err != nil {
			return nil, err
		}
		list, err := grammar.Split(cmd.Text)
		if err != nil {
			wrong = append(wrong, fmt.Errorf("%d: %w", cmd.Line, err))
			continue
		}
		o, err := grammar.Parse(ctx, list)
		if err != nil {
			wrong = append(wrong, fmt.Errorf("%d: %w", cmd.Line, err))
			continue
		}
		for i, text := range cmd.Comments {
			o.Element.InsertChildAt(i, etree.NewComment(text))
		}
		if name := document.Get(o.Element, "uname"); name != "" && !slices.Contains(ctx.Nodes, name) {
			ctx.Nodes = append(ctx.Nodes, name) // the topology of all nodes is of this one too
		}
		out = append(out, o)
	}
	return out, errors.Join(wrong...)
}

// ReadXML reads the objects of a document.
func ReadXML(r io.Reader) ([]grammar.Object, error) {
	text, err := io.ReadAll(r)
	if err != nil {
		return nil, err
	}
	root, err := document.Parse(text)
	if err != nil {
		return nil, err
	}
	if root.Tag != "cib" || document.Child(root, "configuration") == nil {
		return nil, fmt.Errorf("syntax: expected a cib with a configuration, not a %s", root.Tag)
	}
	c := &Config{base: root, root: root}
	out := c.Objects()
	return slices.DeleteFunc(out, func(o grammar.Object) bool { // those come with what holds them
		return grammar.IsResource(o.Element) && o.Element.Parent().Tag != "resources"
	}), nil
}

// Update puts objects into the configuration: new ones are made, others replaced, and sets
// of options and nodes take up what is new. Either all of it is done or nothing.
func (c *Config) Update(list []grammar.Object) error { return c.apply(list, true) }

// apply puts objects in. Merge has options and nodes keep what the new ones do not name.
func (c *Config) apply(list []grammar.Object, merge bool) error {
	before := document.Clone(c.root)
	list = apart(list)
	slices.SortStableFunc(list, func(a, b grammar.Object) int { return cmp.Compare(turn(a), turn(b)) })
	for _, o := range list {
		if err := c.applyOne(o, merge); err != nil {
			c.root = before
			c.forget()
			return err
		}
	}
	return nil
}

// turn is the order in which kinds are put in, so that those inside of others come first.
func turn(o grammar.Object) int {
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

func (c *Config) applyOne(o grammar.Object, merge bool) error {
	old, ok := c.findLike(o)
	switch {
	case !ok || merge && (isOptions(o) || o.Kind.Name == "node"):
		return c.create(o)
	case old.Kind != o.Kind && !(grammar.IsResource(o.Element) && grammar.IsResource(old.Element)):
		return fmt.Errorf("Cannot create %s with ID '%s': Found existing %s with same ID.", o.Kind.Name, o.ID, old.Kind.Name)
	case grammar.Alike(withMembers(old.Element), o.Element):
		return nil
	}
	if o.Kind.Name == "node" {
		document.Set(o.Element, "id", old.ID)
	}
	return c.put(o, old.Element)
}

// withMembers copies an element, with marks in the place of the resources inside.
func withMembers(e *etree.Element) *etree.Element {
	e = document.Clone(e)
	mark(e)
	return e
}

func mark(e *etree.Element) []*etree.Element {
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

// apart makes objects of their own of the resources that stand inside of others, as XML has
// them. What is also defined by itself counts there.
func apart(list []grammar.Object) []grammar.Object {
	defined := map[string]bool{}
	for _, o := range list {
		defined[o.ID] = defined[o.ID] || o.Kind.Name != "node"
	}
	var out []grammar.Object
	var add func(o grammar.Object)
	add = func(o grammar.Object) {
		if o.Element.Parent() != nil {
			o.Element = document.Clone(o.Element)
		}
		for _, child := range mark(o.Element) {
			if inner := grammar.ObjectOf(child, "resources"); !defined[inner.ID] {
				defined[inner.ID] = true
				add(inner)
			}
		}
		out = append(out, o)
	}
	for _, o := range list {
		add(o)
	}
	return out
}

// Replace has the configuration consist of these objects, and of the nodes that it has.
func (c *Config) Replace(list []grammar.Object) error {
	before := document.Clone(c.root)
	c.Erase(false)
	if err := c.apply(list, true); err != nil {
		c.root = before
		c.forget()
		return err
	}
	return nil
}

// Push has the configuration consist of these objects alone. What stays the same is not
// touched, so that it goes on running; sets of options keep what is not named. Nodes that
// are not in the list go only where that is said: they come back by themselves, without
// their attributes.
func (c *Config) Push(list []grammar.Object, nodes bool) error {
	before := document.Clone(c.root)
	old := slices.DeleteFunc(c.Objects(), func(o grammar.Object) bool { return o.Kind.Name == "node" && !nodes })
	if err := c.apply(list, true); err != nil {
		return err
	}
	if err := c.reduce(old, apart(list)); err != nil {
		c.root = before
		c.forget()
		return err
	}
	return nil
}

// reduce deletes those of the old objects that are not in a list.
func (c *Config) reduce(old, list []grammar.Object) error {
	keep := map[*etree.Element]bool{}
	for _, o := range list {
		if now, ok := c.findLike(o); ok {
			keep[now.Element] = true
		}
	}
	for _, o := range old {
		now, ok := c.findLike(o) // it may have gone with another one
		if !ok || keep[now.Element] {
			continue
		}
		if o.Kind.Name == "node" {
			c.remove(now.Element)
		} else if err := c.Delete(o.ID); err != nil {
			return err
		}
	}
	c.Notes()
	return nil
}

// Exchange puts objects into the place of others, as an editor or a filter returns them:
// what is missing is deleted. It reports whether anything changed.
func (c *Config) Exchange(old, list []grammar.Object) error {
	before := document.Clone(c.root)
	if err := c.apply(list, false); err != nil {
		return err
	}
	if err := c.reduce(old, apart(list)); err != nil {
		c.root = before
		c.forget()
		return err
	}
	return nil
}

// Text writes objects in the language, one after the other.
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
