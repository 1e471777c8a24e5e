// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patch

import (
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// Names summarizes a patchset using only ids and attribute names. It is meant for logs, whose readers may
// not be allowed to see the values.
func Names(diff *etree.Element) string {
	var out []string
	for change := range document.Children(diff, "change") {
		line := document.Get(change, "operation") + " " + document.Get(change, "path")
		if document.Get(change, "operation") == "create" {
			for _, e := range change.ChildElements() {
				line = strings.TrimSuffix(line, "/") + "/" + place{siblings: change.Child, e: e, current: e}.step()
			}
		}
		var attrs []string
		for a := range document.Children(document.Child(change, "change-list"), "change-attr") {
			attrs = append(attrs, "@"+document.Get(a, "name"))
		}
		if len(attrs) > 0 {
			line += " " + strings.Join(attrs, " ")
		}
		out = append(out, line)
	}
	return strings.Join(out, ", ")
}
