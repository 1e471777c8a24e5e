// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/internal/sensitive"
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

// Words is like [Describe], but calls nodes by their IDs, because a change does not record their names.
func Words(ch disk.Change) []string { return Describe(ch, nil) }

// Describe describes a change in plain words, with one line for each modification. Secrets are masked, and control
// characters are escaped. The names of nodes are looked up in the CIB now, which may be nil.
func Describe(ch disk.Change, now *etree.Element) []string {
	d := describer{now: now}
	d.describe(ch)
	if d.trialEnded {
		switch {
		case AuthorOf(ch).Tool == trial.Client:
			d.say("rolled back the unconfirmed commit")
		case len(d.lines) == 0:
			d.say("confirmed the commit")
		default:
			d.say("ended the wait for confirmation")
		}
	}
	return d.lines
}

// A describer collects the lines that describe one change.
type describer struct {
	now        *etree.Element
	lines      []string
	trialEnded bool // the change removed the rollback record of a confirmed commit
}

func (d *describer) say(parts ...string) {
	d.lines = append(d.lines, quote.Line(strings.Join(parts, "")))
}

func (d *describer) describe(ch disk.Change) {
	was := collectOldValues(ch.Back)
	// A patchset moves a resource to another parent by deleting it and creating it again.
	removed, added := createdResources(ch.Back), createdResources(ch.Forward)
	for c := range document.Children(ch.Forward, "change") {
		path := document.Get(c, "path")
		steps := strings.Split(strings.TrimPrefix(path, "/"), "/")
		last := len(steps) - 1
		if strings.Contains(path, "[@id='"+trial.SetID+"']/") {
			continue
		}
		switch document.Get(c, "operation") {
		case "create":
			if e := document.Child(c, ""); e != nil {
				d.describeAddition(e, d.ownerPrefix(steps), removed, added)
			}
		case "delete":
			d.describeRemoval(was.removedElement(steps), d.ownerPrefix(steps[:last]), added)
		case "move":
			if !isTrialRecord(was.removedElement(steps)) {
				d.say("moved ", d.describeStep(steps[last]))
			}
		case "modify":
			d.describeModification(c, steps, was.attributes[path])
		}
	}
}

// A placed value is a resource together with the description of its parent, which is "" at the top level.
type placed struct {
	*etree.Element

	parent string
}

// createdResources returns the resources that a patchset creates, by tag and ID.
func createdResources(diff *etree.Element) map[string]placed {
	out := map[string]placed{}
	for c := range document.Children(diff, "change") {
		for e := range document.All(c, "") {
			if document.Get(c, "operation") != "create" || !document.IsResource(e) {
				continue
			}
			parent := describeElement(e.Parent())
			if path := document.Get(c, "path"); e.Parent() == c {
				parent = stepName(path[strings.LastIndexByte(path, '/')+1:])
			}
			if parent == "resources" {
				parent = ""
			}
			out[describeElement(e)] = placed{e, parent}
		}
	}
	return out
}

// isTrialRecord reports whether an element belongs to the rollback record of a confirmed commit.
func isTrialRecord(e *etree.Element) bool {
	id := document.ID(e)
	return e.Tag == "cluster_property_set" && id == trial.SetID || e.Tag == "acl_role" && strings.HasPrefix(id, trial.SetID+"-seal-")
}

// isContainer reports whether an element is described by its children instead of its own name.
func isContainer(e *etree.Element) bool {
	return slices.Contains([]string{"acls", "alerts", "tags", "rsc_defaults", "op_defaults"}, e.Tag) ||
		isSet(e.Tag) && document.Child(e, "nvpair") != nil
}

func (d *describer) describeAddition(e *etree.Element, owner string, removed, added map[string]placed) {
	name := describeElement(e)
	old, moved := removed[name]
	switch {
	case isTrialRecord(e):
		if span := document.ChildWith(e, "nvpair", "name", "unconfirmed-for"); span != nil {
			d.say("to be rolled back unless confirmed within ", document.Get(span, "value"))
		}
		return
	case moved:
		d.describeMove(old, added[name])
		return
	case e.Tag == "nvpair" && document.Get(e, "name") != "":
		d.say(owner, document.Get(e, "name"), "=", shownValue(e), " (new)")
	case !isContainer(e):
		d.say("added ", displayName(e))
	}
	for child := range document.Children(e, "") {
		if isContainer(e) || document.IsResource(child) {
			d.describeAddition(child, owner, removed, added)
		}
	}
}

func (d *describer) describeRemoval(e *etree.Element, owner string, added map[string]placed) {
	_, moved := added[describeElement(e)]
	switch {
	case isTrialRecord(e):
		d.trialEnded = true
		return
	case moved:
		return
	case e.Tag == "nvpair" && document.Get(e, "name") != "":
		d.say(owner, document.Get(e, "name"), " removed (was ", shownValue(e), ")")
	case !isContainer(e):
		d.say("removed ", displayName(e))
	}
	for child := range document.Children(e, "") {
		if isContainer(e) || document.IsResource(child) {
			d.describeRemoval(child, owner, added)
		}
	}
}

// describeMove describes a resource that has a new parent, and any changes to the resource itself.
func (d *describer) describeMove(from, to placed) {
	if to.parent == "" {
		d.say("moved ", describeElement(to.Element), " out of ", from.parent)
	} else {
		d.say("moved ", describeElement(to.Element), " into ", to.parent)
	}
	before, after := document.Empty(""), document.Empty("")
	document.Section(before, "resources").AddChild(document.Clone(from.Element))
	document.Section(after, "resources").AddChild(document.Clone(to.Element))
	d.describe(disk.Change{Forward: patch.Make(before, after), Back: patch.Make(after, before)})
}

func shownValue(nv *etree.Element) string {
	return sensitive.Shown(document.Get(nv, "name"), document.Get(nv, "value"))
}

// displayName is like describeElement, but calls a node by its name.
func displayName(e *etree.Element) string {
	if name := document.Get(e, "uname"); e.Tag == "node" && name != "" {
		return "node " + name
	}
	return describeElement(e)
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
	last := stepName(steps[len(steps)-1])
	if i := slices.IndexFunc(p.removed, func(e *etree.Element) bool { return describeElement(e) == last }); i >= 0 {
		return p.removed[i]
	}
	tag, id, _ := strings.Cut(last, " ")
	return document.New(tag, "id", id)
}

func isSet(tag string) bool {
	return strings.HasSuffix(tag, "_attributes") || tag == "cluster_property_set" || tag == "utilization"
}

// describeModification describes the attributes that a change modified in an element.
func (d *describer) describeModification(c *etree.Element, steps []string, old *etree.Element) {
	now := document.Child(document.Child(c, "change-result"), "")
	for a := range document.Children(document.Child(c, "change-list"), "change-attr") {
		of, key, value := d.describeStep(steps[len(steps)-1])+" ", document.Get(a, "name"), document.Get(a, "value")
		if len(steps) == 1 && key != "validate-with" {
			continue // skip the versions and the update-* attributes
		}
		was, had := "", false
		if old != nil {
			was, had = document.Lookup(old, key)
		}
		if now != nil && now.Tag == "nvpair" && key == "value" {
			of, key = d.ownerPrefix(steps[:len(steps)-1]), document.Get(now, "name")
			if sensitive.Named(key) || sensitive.Named(document.Get(old, "name")) {
				value, was = sensitive.Masked(value), sensitive.Masked(was)
			}
		}
		line := of + key + "=" + value
		if document.Get(a, "operation") == "unset" {
			line = of + key + " removed"
		}
		if had {
			line += " (was " + was + ")"
		}
		d.say(line)
	}
}

// ownerPrefix returns "NAME: " for the object that owns the attribute set at a path, or "" for
// cluster-wide settings.
func (d *describer) ownerPrefix(steps []string) string {
	for _, s := range slices.Backward(steps) {
		tag, id, ok := strings.Cut(d.describeStep(s), " ")
		if ok && !isSet(tag) {
			return id + ": "
		}
	}
	return ""
}

// describeStep is like stepName, but calls a node by its name if that is known.
func (d *describer) describeStep(step string) string {
	name := stepName(step)
	if id, ok := strings.CutPrefix(name, "node "); ok && d.now != nil {
		if node := document.ChildWith(document.Section(d.now, "nodes"), "node", "id", id); node != nil {
			return displayName(node)
		}
	}
	return name
}

// stepName turns a path step such as primitive[@id='web'] into "primitive web".
func stepName(step string) string {
	tag, rest, ok := strings.Cut(step, "[@id='")
	if !ok {
		return step
	}
	id, _, _ := strings.Cut(rest, "'")
	return tag + " " + id
}
