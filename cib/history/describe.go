// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/quote"
)

// An Author describes who made a change, as recorded in the document.
type Author struct {
	When string // wall-clock time on the node that received the request
	Node string
	Tool string
	User string
}

// AuthorOf returns who made a change.
func AuthorOf(ch disk.Change) Author {
	for c := range document.Children(ch.Forward, "change") {
		if root := document.At(c, "change-result", "cib"); root != nil {
			return Author{
				When: document.Get(root, "cib-last-written"), Node: document.Get(root, "update-origin"),
				Tool: document.Get(root, "update-client"), User: document.Get(root, "update-user"),
			}
		}
	}
	return Author{}
}

// Words describes a change in plain words, with one line for each modification.
func Words(ch disk.Change) []string {
	var lines []string
	was := collectOldValues(ch.Back)
	say := func(parts ...string) { lines = append(lines, quote.Line(strings.Join(parts, ""))) }
	for c := range document.Children(ch.Forward, "change") {
		path := document.Get(c, "path")
		steps := strings.Split(strings.TrimPrefix(path, "/"), "/")
		switch document.Get(c, "operation") {
		case "create":
			if e := document.Child(c, ""); e != nil {
				eachPair(e, ownerPrefix(steps),
					func(of, name, value string) { say(of, name, "=", value, " (new)") },
					func(e *etree.Element) { say("added ", describeElement(e)) })
			}
		case "delete":
			eachPair(was.removedElement(steps), ownerPrefix(steps[:len(steps)-1]),
				func(of, name, value string) { say(of, name, " removed (was ", value, ")") },
				func(e *etree.Element) { say("removed ", describeElement(e)) })
		case "move":
			say("moved ", describeStep(steps[len(steps)-1]))
		case "modify":
			lines = append(lines, describeModification(c, steps, was.attributes[path])...)
		}
	}
	return lines
}

// oldValues holds attributes and elements as they were before a change. It is built from the patchset that reverts
// the change, and therefore contains only the attributes and elements that the change affected.
type oldValues struct {
	attributes map[string]*etree.Element // by path
	removed    []*etree.Element
}

func collectOldValues(back *etree.Element) oldValues {
	p := oldValues{attributes: map[string]*etree.Element{}}
	for c := range document.Children(back, "change") {
		switch document.Get(c, "operation") {
		case "modify":
			p.attributes[document.Get(c, "path")] = document.Child(document.Child(c, "change-result"), "")
		case "create":
			if e := document.Child(c, ""); e != nil {
				p.removed = append(p.removed, e)
			}
		}
	}
	return p
}

// removedElement returns the element that a change removed, or a stub with its tag and ID if
// the content is unknown.
func (p oldValues) removedElement(steps []string) *etree.Element {
	last := describeStep(steps[len(steps)-1])
	if i := slices.IndexFunc(p.removed, func(e *etree.Element) bool { return describeElement(e) == last }); i >= 0 {
		return p.removed[i]
	}
	tag, id, _ := strings.Cut(last, " ")
	return document.New(tag, "id", id)
}

// eachPair calls the first callback for each name-value pair in e, if e is an nvpair or an
// attribute set. If e is any other element, eachPair passes e to the second callback.
func eachPair(e *etree.Element, of string, pair func(of, name, value string), other func(*etree.Element)) {
	switch {
	case e.Tag == "nvpair" && document.Get(e, "name") != "":
		pair(of, document.Get(e, "name"), document.Get(e, "value"))
	case isSet(e.Tag) && document.Child(e, "nvpair") != nil:
		for nv := range document.Children(e, "nvpair") {
			eachPair(nv, of, pair, other)
		}
	default:
		other(e)
	}
}

func isSet(tag string) bool {
	return strings.HasSuffix(tag, "_attributes") || tag == "cluster_property_set" || tag == "utilization"
}

// describeModification returns a description of the attributes that a change modified in an
// element.
func describeModification(c *etree.Element, steps []string, old *etree.Element) []string {
	var lines []string
	now := document.Child(document.Child(c, "change-result"), "")
	of := describeStep(steps[len(steps)-1]) + " "
	pair := now != nil && now.Tag == "nvpair"
	for a := range document.Children(document.Child(c, "change-list"), "change-attr") {
		key, value := document.Get(a, "name"), document.Get(a, "value")
		if len(steps) == 1 && key != "validate-with" {
			continue // skip the versions and the update-* attributes
		}
		if pair && key == "value" {
			of, key = ownerPrefix(steps[:len(steps)-1]), document.Get(now, "name")
		}
		line := of + key + "=" + value
		if document.Get(a, "operation") == "unset" {
			line = of + key + " removed"
		}
		if old != nil {
			if was, had := document.Lookup(old, document.Get(a, "name")); had {
				line += " (was " + was + ")"
			}
		}
		lines = append(lines, quote.Line(line))
	}
	return lines
}

// ownerPrefix returns "ID: " for the object that owns the attribute set at a path, or "" for
// cluster-wide settings.
func ownerPrefix(steps []string) string {
	for _, s := range slices.Backward(steps) {
		tag, id, ok := strings.Cut(describeStep(s), " ")
		if ok && !isSet(tag) {
			return id + ": "
		}
	}
	return ""
}

// describeStep turns a path step such as primitive[@id='web'] into "primitive web".
func describeStep(step string) string {
	tag, rest, ok := strings.Cut(step, "[@id='")
	if !ok {
		return step
	}
	id, _, _ := strings.Cut(rest, "'")
	return tag + " " + id
}
