// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package grammar

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/words"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/internal/sensitive"
)

// A value that really consists of six asterisks must not be mistaken for [Mask] when a backup is loaded. Such a value
// is written as XML with a character reference. An XML parser hides that difference, so [ParseXML] records it in an
// attribute before it parses the text.
const (
	// Literal is the XML attribute that marks an nvpair whose value equals [Mask] but does not stand for the current
	// value. The attribute must be removed before the nvpair is stored.
	Literal = "literal-value"

	literalText   = ` value="&#42;*****"`
	literalMarker = " " + Literal + `=""`
)

// ParseXML parses the output of [XML], or any other XML document.
func ParseXML(data []byte) (*etree.Element, error) {
	root, err := document.Parse(data) // report syntax errors with their original columns
	if err != nil || !bytes.Contains(data, []byte(literalText)) {
		return root, err
	}
	if root, err = document.Parse(bytes.ReplaceAll(data, []byte(literalText), []byte(literalText+literalMarker))); err != nil {
		return nil, err
	}
	editComments(root, func(text string) string { return strings.ReplaceAll(text, literalText+literalMarker, literalText) })
	return root, nil
}

// XML formats an element as XML in the given style. Invisible characters in values are written as character
// references, so that they can neither disturb a terminal nor break a line.
func XML(e *etree.Element, style Style) string {
	const literal = "\x00" // XML does not allow this character, so no value contains it
	e = document.Clone(e)
	for nv := range document.All(e, "nvpair") {
		switch name, value := document.Get(nv, "name"), document.Get(nv, "value"); {
		case value == "":
		case style.Hide != nil && style.Hide(name):
			document.Set(nv, "value", sensitive.Masked(value))
		case value == Mask && style.IDs:
			document.Set(nv, "value", literal+Mask[1:])
		}
	}
	if !style.IDs { // the text is for a terminal, and XML has no escapes in comments
		editComments(e, escapeLines)
	}
	format := document.Format
	if style.OneLine {
		format = document.Compact
	}
	var b strings.Builder
	for rest := string(format(e)); rest != ""; {
		markup, after, hasComment := strings.Cut(rest, "<!--")
		for _, r := range markup {
			switch {
			case r == 0:
				b.WriteString("&#42;")
			case r != '\n' && words.Invisible(r): // a line feed in a value has already been escaped
				fmt.Fprintf(&b, "&#%d;", r)
			default:
				b.WriteRune(r)
			}
		}
		var comment string
		if comment, rest, _ = strings.Cut(after, "-->"); hasComment {
			b.WriteString("<!--" + comment + "-->")
		}
	}
	return b.String()
}

// escapeLines escapes all control characters other than line feeds.
func escapeLines(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i] = quote.Line(line)
	}
	return strings.Join(lines, "\n")
}

func editComments(root *etree.Element, edit func(string) string) {
	for e := range document.All(root, "") {
		for _, child := range e.Child {
			if c, ok := child.(*etree.Comment); ok {
				c.Data = edit(c.Data)
			}
		}
	}
}

// xmlCommand formats an object as an xml command.
func xmlCommand(e *etree.Element, style Style) string {
	shown := Shown(e, nil)
	// A line break in a comment would end the command, and the rest of the comment would be read as another one.
	editComments(shown, func(text string) string { return quote.Line(strings.ReplaceAll(text, "\n", " ")) })
	// Wrap an op_defaults set in its section element. Without the wrapper, the parser would read the
	// meta_attributes element back as rsc_defaults.
	if style.IDs && e.Parent() != nil && e.Parent().Tag == "op_defaults" {
		above := document.New("op_defaults")
		above.AddChild(shown)
		shown = above
	}
	return "xml " + strings.ReplaceAll(strings.TrimRight(XML(shown, style), "\n"), "\n", " \\\n")
}
