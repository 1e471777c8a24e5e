// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patch

import (
	"fmt"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/quote"
)

// Text formats a patchset for display: first the versions, then one entry per change, such as "+ /cib: @epoch=4".
func Text(diff *etree.Element) string {
	var b strings.Builder
	line := func(format string, args ...any) {
		b.WriteString(quote.Line(fmt.Sprintf(format, args...)))
		b.WriteByte('\n')
	}
	if admin, epoch, updates, ok := Source(diff); ok {
		line("Diff: --- %d.%d.%d %s", admin, epoch, updates, document.Get(diff, "format"))
	}
	if admin, epoch, updates, ok := Target(diff); ok {
		digest := document.Get(diff, "digest")
		if digest == "" {
			digest = "(no digest)"
		}
		line("Diff: +++ %d.%d.%d %s", admin, epoch, updates, digest)
	}
	for change := range document.Children(diff, "change") {
		path, at := document.Get(change, "path"), document.Get(change, "position")
		switch document.Get(change, "operation") {
		case "create":
			lead := "++ " + path + ":  "
			for _, t := range change.Child {
				for text := range strings.Lines(string(formatToken(t))) {
					line("%s%s", lead, strings.TrimSuffix(text, "\n"))
					lead = "++" + strings.Repeat(" ", len(lead)-len("++"))
				}
			}
		case "delete":
			if at != "" {
				path += " (" + at + ")"
			}
			line("-- %s", path)
		case "move":
			line("+~ %s moved to offset %s", path, at)
		case "modify":
			set, unset := changedAttributes(change)
			if len(set) > 0 {
				line("+  %s:  %s", path, strings.Join(set, ", "))
			}
			if len(unset) > 0 {
				line("-- %s:  %s", path, strings.Join(unset, ", "))
			}
		}
	}
	return b.String()
}

// formatToken returns a created element or comment as XML.
func formatToken(t etree.Token) []byte {
	switch t := t.(type) {
	case *etree.Element:
		return document.Format(t)
	case *etree.Comment:
		return []byte("<!--" + t.Data + "-->")
	}
	return nil
}

// changedAttributes lists the attributes that a modify change sets and removes.
func changedAttributes(change *etree.Element) (set, unset []string) {
	for a := range document.Children(document.Child(change, "change-list"), "change-attr") {
		name := "@" + document.Get(a, "name")
		if document.Get(a, "operation") == "unset" {
			unset = append(unset, name)
		} else {
			set = append(set, name+"="+document.Get(a, "value"))
		}
	}
	return set, unset
}
