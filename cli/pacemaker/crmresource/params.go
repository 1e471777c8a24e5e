// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/exit"
)

// attribute returns the attribute that the options select.
func (o *options) attribute() resource.Attribute {
	return resource.Attribute{Kind: o.attributeKind, Name: o.arg, Set: o.set, ID: o.id, Exact: o.force, Dependents: o.recursive}
}

// getParameter shows the effective value of one parameter or attribute.
func (k *invocation) getParameter() error {
	if k.o.element {
		return k.getProperty()
	}
	return k.showValue(k.target().Value(k.o.attribute()))
}

// getProperty prints an XML attribute of the resource's element, such as its class or type.
func (k *invocation) getProperty() error {
	v, ok := document.Lookup(k.r.XML, k.o.arg)
	return k.showValue(v, ok)
}

// showValue shows a value. A missing value is reported but does not make the command fail.
func (k *invocation) showValue(v string, ok bool) error {
	switch {
	case !ok:
		k.reportProblem("Attribute '%s' not found for '%s'", k.o.arg, k.r.XMLID())
	case k.o.as == "xml":
		list := plainList("attributes", []string{v})
		document.Add(list, "item", "name", k.o.arg).SetText(v)
		k.body = []*etree.Element{list}
	default:
		k.io.Printf("%s\n", v)
	}
	return nil
}

// deleteResource deletes a resource from the configuration.
func (k *invocation) deleteResource() error {
	if k.o.typ == "" {
		return exit.Errorf(exit.NoSuch, "crm_resource: You need to specify a resource type with -t\nError performing operation: %s", exit.NoSuch)
	}
	return k.write(cib.Request{Op: cib.OpDelete, Section: "resources", Data: document.Compact(document.New(k.o.typ, "id", k.o.resource))})
}
