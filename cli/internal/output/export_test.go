// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package output

import (
	"fmt"
	"strings"

	"github.com/beevik/etree"
)

// Declared returns the fields of every JSON object as "object.field", with their types. The outermost object of a kind
// has the name of the kind.
func Declared() map[string]string {
	names := map[string]string{}
	for _, k := range kinds {
		names[k.root] = k.name
	}
	types := map[string]string{}
	for _, table := range []objects{statusObjects, resourceObjects, simulationObjects, fencingObjects, versionObjects, {"common": commonFields}} {
		for name, fields := range table {
			if kind, ok := names[name]; ok {
				name = kind
			}
			for _, f := range fields {
				types[name+"."+f.name] = f.typ
			}
		}
	}
	return types
}

// Lost returns the attributes and texts of a tool's XML result that do not reach its JSON output.
func Lost(tool string, root *etree.Element) []string {
	used := map[match]bool{}
	markUsed(used, root, commonFields)
	markUsed(used, root, fieldsOf(kinds[tool].root))
	var lost []string
	for _, e := range append(root.FindElements("//*"), root) {
		for _, a := range e.Attr {
			if !used[match{e, a.Key}] {
				lost = append(lost, e.Tag+"@"+a.Key)
			}
		}
		if strings.TrimSpace(e.Text()) != "" && !used[match{element: e}] {
			lost = append(lost, fmt.Sprint("the text of ", e.Tag))
		}
	}
	return lost
}

func markUsed(used map[match]bool, e *etree.Element, fields []field) {
	for _, f := range fields {
		typ := strings.TrimPrefix(f.typ, "[]")
		for _, m := range f.find(e) {
			switch {
			case typ == "resource":
				markUsed(used, m.element, fieldsOf(kindOf(m.element)))
			case typ == "strings":
				for _, a := range m.element.Attr {
					used[match{m.element, a.Key}] = true
				}
			case typ == "integers":
				for _, child := range m.element.ChildElements() {
					used[match{element: child}] = toInteger(match{element: child}) != nil
				}
			case scalars[typ] != nil:
				used[m] = m.text() == "" || scalars[typ](m) != nil
			default:
				markUsed(used, m.element, fieldsOf(typ))
			}
		}
	}
}
