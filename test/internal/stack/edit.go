// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
)

// This file holds the steps that make arbitrary changes to the configuration. They bypass the rules of package
// cib/hazard, as a waiver does.

// edited returns a copy of a CIB in which the arguments of an "edit" or "cib" line have been applied, from left to
// right. The argument "remove" deletes the matches of an XPath expression, and "xml" merges sections into the
// configuration. A mistake in the line fails the run.
func (w *world) edited(root *etree.Element, l Line) *etree.Element {
	for _, a := range l.Args {
		req := cib.Request{Op: cib.OpDeleteAll, XPath: a.Value}
		switch a.Name {
		case "remove":
		case "xml":
			data := []byte("<configuration>" + a.Value + "</configuration>")
			req = cib.Request{Op: cib.OpModify, Section: "configuration", CanCreate: true, Data: data}
		default:
			continue
		}
		out, err := operation.Apply(root, req, operation.Meta{File: true})
		if err != nil || !out.Changed {
			w.fail(faultyScenario, "an edit has no effect", "%s: %v", a.Value, err)
			break
		}
		root = out.Root
	}
	return root
}

// edit changes the configuration in one write.
func (w *world) edit(l Line) {
	if l.has("remove") || len(l.values("xml")) != 1 {
		w.replaceConfiguration(l, func(root *etree.Element) *etree.Element { return w.edited(root, l) })
	} else if m := w.adminNode(l, cibDaemon); m != nil {
		w.edited(m.cib.core.Root(), l) // This only checks the change. A merge cannot overwrite a concurrent write.
		w.configure(l, "", l.text("xml", ""))
	}
}

// replaceConfiguration reads the CIB, applies a change and writes the whole configuration back.
func (w *world) replaceConfiguration(l Line, change func(*etree.Element) *etree.Element) {
	if m := w.adminNode(l, cibDaemon); m != nil {
		data := document.Format(document.Section(change(m.cib.core.Root()), "configuration"))
		w.submit(m.cib, cib.Request{Op: cib.OpReplace, Section: "configuration", Data: data}, func() {})
	}
}

// rename changes the ID of a resource, and updates the constraints. The parameters stay the same, so the agent manages
// the same service under either ID. Later steps and the "agent:" lines of the trace keep using the first name.
func (w *world) rename(l Line) {
	r, to := w.pickResource(l), l.text("to", "renamed")
	if r == nil {
		return
	}
	from := r.id()
	r.renamedTo = append(r.renamedTo, to)
	w.replaceConfiguration(l, func(root *etree.Element) *etree.Element {
		root = root.Copy()
		document.Set(document.ByID(root, "primitive", from), "id", to)
		for _, c := range document.Section(root, "constraints").ChildElements() {
			for _, name := range []string{"rsc", "with-rsc", "first", "then"} {
				if document.Get(c, name) == from {
					document.Set(c, name, to)
				}
			}
		}
		return root
	})
}

// serviceName returns the name of the service that an instance manages. The two differ after a "rename" step.
func (r *resource) serviceName(instance string) string {
	if id, number, found := strings.Cut(instance, ":"); id == r.name {
		return instance
	} else if found {
		return r.name + ":" + number
	}
	return r.name
}

// setOption sets a cluster option.
func (w *world) setOption(l Line) {
	var x xmlText
	x.pair("option", l.text("name", ""), l.text("value", ""))
	w.configure(l, `<cluster_property_set id="cib-bootstrap-options">`+x.String()+`</cluster_property_set>`, "")
}

// setAttribute sets a meta-attribute of a resource, or else a permanent or transient attribute of a machine.
func (w *world) setAttribute(l Line) {
	name, value := l.text("name", ""), l.text("value", "")
	switch r, m := w.pickResource(l), w.pick(l.text("node", "dc")); {
	case r != nil:
		w.configure(l, "", r.attribute("meta_attributes", "meta", name, value))
	case !l.has("transient"):
		w.configure(l, "", m.attribute(name, value))
	default:
		if via := w.adminNode(l, cibDaemon); via != nil {
			up := cib.AttrUpdate{Node: m.name, Name: name, Value: value, Delete: value == ""}
			server := via.cib
			server.post(requestStream, func() { server.setAttr(up, func(cib.Result, error) {}) })
		}
	}
}

// attribute returns a nodes section that sets one permanent attribute of the machine.
func (m *machine) attribute(name, value string) string {
	var x xmlText
	identity := fmt.Sprintf(`id="%d"`, m.id)
	if m.remote != nil {
		identity = fmt.Sprintf(`id="%s" type="remote"`, m.name)
	}
	x.add(`<nodes><node %s uname="%s"><instance_attributes id="%[2]s-attrs">`, identity, m.name)
	x.pair(m.name, name, value)
	x.add(`</instance_attributes></node></nodes>`)
	return x.String()
}
