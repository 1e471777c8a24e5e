// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package form

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/pengine/status"
)

func (f *Form) resource(src Source, q url.Values) error {
	id := q.Get("id")
	e := document.ByID(document.Section(f.root, "resources"), "", id)
	if e == nil || !grammar.IsResource(e) {
		return fmt.Errorf("resource %q does not exist", id)
	}
	f.Title, f.isOneObject = "Edit "+id, true
	var agent string
	var about metadata.Agent
	if s := src.Picture.Service(id); s != nil && e.Tag == "primitive" {
		var err error
		agent = s.Kind
		about, err = src.Describe(agent)
		f.Intro = agent + ": " + about.Short
		if err != nil {
			f.Intro = fmt.Sprintf("Parameters are not validated, because the metadata of %s is not available on this node: %v",
				agent, err)
		}
	}
	f.resourceFields(e, agent, about)
	return nil
}

func (f *Form) newResource(src Source, q url.Values) error {
	agent := q.Get("agent")
	about, err := src.Describe(agent)
	parts := strings.SplitN(agent, ":", 3)
	if err != nil || len(parts) < 2 {
		return fmt.Errorf("agent %q is not installed on this node; "+
			"the packages resource-agents and fence-agents provide most agents", agent)
	}
	resources := document.Section(f.root, "resources")
	if resources == nil {
		return errors.New("your role does not allow reading the resources")
	}
	f.Title, f.Intro, f.Creates = "Add "+parts[len(parts)-1], agent+": "+about.Short, true
	e := document.Add(resources, "primitive", "id", "", "class", parts[0], "type", parts[len(parts)-1])
	if len(parts) == 3 {
		document.Set(e, "provider", parts[1])
	}
	name := &Field{Name: "name", Label: "Name", Required: true, check: f.checkID, set: func(id string) { document.Set(e, "id", id) }}
	copies := &Field{Name: "copies", Label: "Runs", Value: "on one node", Choices: []string{"on one node", "on every node"}}
	if about.Supports("promote") {
		copies.Choices = append(copies.Choices, "on every node, promoted on one")
	}
	copies.set = func(v string) {
		if v == copies.Choices[0] || v == "" {
			return
		}
		clone := document.Add(resources, "clone", "id", f.freeID(name.Value+"-clone"))
		clone.AddChild(e)
		if v != copies.Choices[1] {
			f.addPair(clone, "meta_attributes", "promotable", "true")
			f.addPair(clone, "meta_attributes", "notify", strconv.FormatBool(about.Supports("notify")))
		}
	}
	f.Groups = []Group{{Title: "Service", Fields: []*Field{name, copies}}}
	addAdvisedOperations(document.Add(e, "operations"), about)
	f.resourceFields(e, agent, about)
	return nil
}

// addAdvisedOperations adds the operations that an agent recommends. The operations get
// their IDs when the form is applied.
func addAdvisedOperations(ops *etree.Element, about metadata.Agent) {
	seconds := func(d time.Duration) string { return fmt.Sprintf("%ds", d/time.Second) }
	seen := map[string]bool{}
	for _, a := range about.Actions {
		if a.Name == "monitor" {
			a.Interval = cmp.Or(a.Interval, time.Minute)
		} else if a.Interval = 0; a.Timeout == 0 || !slices.Contains([]string{"start", "stop", "promote", "demote"}, a.Name) {
			continue
		}
		if status.ParseRole(a.Role) != status.RolePromoted {
			a.Role = ""
		}
		if seen[a.Name+a.Role] {
			continue
		}
		if seen[a.Name+a.Interval.String()] { // each monitor needs a distinct interval
			a.Interval += time.Second
		}
		seen[a.Name+a.Role], seen[a.Name+a.Interval.String()] = true, true
		op := document.Add(ops, "op", "name", a.Name, "interval",
			seconds(a.Interval), "timeout", seconds(cmp.Or(a.Timeout, 20*time.Second)))
		if a.Role != "" {
			document.Set(op, "role", a.Role)
		}
	}
}

func (f *Form) resourceFields(e *etree.Element, agent string, about metadata.Agent) {
	var params []*Field
	for _, p := range about.Parameters {
		if field := f.bindPair(parameterField(agent, p), e, "instance_attributes", p.Name); field.Value != "" || !p.Deprecated {
			params = append(params, field)
		}
	}
	device := strings.HasPrefix(agent, "stonith:")
	if device {
		params = append(params, f.optionFields("p:", e, "instance_attributes", options.OfDevice)...)
	}
	shown, rest := splitVisible(f.addRemainingFields(params, "p:", e, "instance_attributes"))
	// Most fence devices need these parameters, although agents do not mark them as
	// required.
	usual := func(p *Field) bool {
		return device && slices.Contains([]string{"pcmk_host_list", "pcmk_host_map", "ip", "username", "password"}, p.Label)
	}
	shown = append(shown, slices.DeleteFunc(slices.Clone(rest), func(p *Field) bool { return !usual(p) })...)
	f.Groups = append(f.Groups, Group{Title: "Parameters", Fields: shown})
	meta := f.optionFields("m:", e, "meta_attributes", options.OfPrimitive)
	if e.Tag == "primitive" {
		f.operations(e)
	} else {
		meta = append(f.optionFields("c:", e, "meta_attributes", options.OfCollection), meta...)
	}
	set, unset := splitVisible(append(f.addRemainingFields(meta, "m:", e, "meta_attributes"),
		bindAttribute(&Field{Name: "description", Label: "description"}, e)))
	f.Groups = append(f.Groups, Group{Title: "Settings", Fields: set},
		Group{
			Title:  "More parameters",
			Folded: true,
			Fields: slices.DeleteFunc(rest, usual),
		}, Group{Title: "More settings", Folded: true, Fields: unset})
}

// bindAttribute makes a form field read and write an XML attribute of e. The field's label is the
// attribute's name.
func bindAttribute(field *Field, e *etree.Element) *Field {
	field.Value = document.Get(e, field.Label)
	field.set = func(v string) {
		document.Set(e, field.Label, v)
		if v == "" {
			document.Unset(e, field.Label)
		}
	}
	return field
}

func (f *Form) operations(e *etree.Element) {
	added := document.New("op")
	ops := append(slices.Collect(document.Children(document.Child(e, "operations"), "op")), added)
	for i, op := range ops {
		prefix := "op:" + cmp.Or(document.ID(op), strconv.Itoa(i)) + ":"
		g := Group{Title: strings.TrimSpace("Operation " + document.Get(op, "name") + " " + document.Get(op, "role")), Compact: true}
		if op == added {
			prefix, g.Title, g.Folded = "op::", "Add an operation", true
			g.Fields = []*Field{bindAttribute(&Field{
				Name:    prefix + "name",
				Label:   "name",
				Choices: []string{"monitor", "start", "stop", "promote", "demote", "migrate_to", "migrate_from", "notify"},
			}, op)}
		}
		names := []string{"timeout", "on-fail"}
		if op == added || document.Get(op, "name") == "monitor" {
			names = []string{"interval", "timeout", "on-fail", "role", "enabled"}
		}
		for _, name := range names {
			if o, ok := options.Lookup(options.OfOperation, name); ok {
				g.Fields = append(g.Fields, bindAttribute(optionField(prefix, o), op))
			}
		}
		f.Groups = append(f.Groups, g)
	}
	f.finish = func() error {
		isAdded := len(added.Attr) > 0
		if isAdded && document.Get(added, "name") == "" {
			return errors.New("the new operation needs a name")
		}
		for _, op := range ops {
			interval := cmp.Or(document.Get(op, "interval"), "0s")
			document.Set(op, "interval", interval)
			if document.ID(op) == "" {
				document.Set(op, "id", f.freeID(document.ID(e)+"-"+document.Get(op, "name")+"-"+interval))
			}
		}
		if isAdded {
			// Release the new operation's ID. If an inherited operation has to be copied into the resource, the copy
			// might need that ID.
			document.Unset(added, "id")
			config.AddOperationIn(f.root, e, added)
		}
		return nil
	}
}

func (f *Form) optionFields(prefix string, owner *etree.Element, tag string, kind options.Kind) []*Field {
	var fields []*Field
	for _, o := range options.Of(kind) {
		if field := f.bindPair(optionField(prefix, o), owner, tag, o.Names()...); !o.Generated && (o.Idle == "" || field.Value != "") {
			fields = append(fields, field)
		}
	}
	return fields
}

func (f *Form) options(Source, url.Values) error {
	f.Title, f.Section = "Edit options", "crm_config"
	properties := document.Section(f.root, f.Section)
	if properties == nil {
		return errors.New("your role does not allow reading the cluster options")
	}
	defaults := cmp.Or(document.Section(f.root, "rsc_defaults"), document.New("rsc_defaults"))
	set, unset := splitVisible(f.optionFields("o:", properties, "cluster_property_set", options.OfCluster))
	setDefaults, unsetDefaults := splitVisible(f.optionFields("d:", defaults, "meta_attributes", options.OfPrimitive))
	f.Groups = []Group{
		{Title: "Changed options", Fields: set},
		{Title: "Changed resource defaults", Fields: setDefaults},
		{Title: "Other options", Fields: unset, Folded: true},
		{Title: "Other resource defaults", Fields: unsetDefaults, Folded: true},
	}
	f.finish = func() error {
		if defaults.Parent() == nil && len(defaults.Child) > 0 {
			properties.Parent().AddChild(defaults)
		}
		return nil
	}
	return nil
}

func (f *Form) node(_ Source, q url.Values) error {
	f.Title, f.Section = "Edit attributes of "+q.Get("id"), "nodes"
	e := document.ChildWith(document.Section(f.root, f.Section), "node", "uname", q.Get("id"))
	if e == nil {
		return fmt.Errorf("node %q is not in the configuration", q.Get("id"))
	}
	name, v := &Field{Name: "name", Label: "Name"}, &Field{Name: "value", Label: "Value"}
	name.set = func(n string) { f.bindPair(&Field{Label: n}, e, "instance_attributes", n).set(v.Value) }
	f.Groups = []Group{
		{Title: "Attributes", Fields: f.addRemainingFields(nil, "a:", e, "instance_attributes")},
		{Title: "Capacity", Fields: f.addRemainingFields(nil, "u:", e, "utilization")},
		{Title: "New attribute", Fields: []*Field{name, v}, Compact: true},
	}
	return nil
}
