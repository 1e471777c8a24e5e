// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package document

import (
	"strings"

	"github.com/beevik/etree"
)

// Format returns an element as text, indented by two spaces per level and ending in a newline. This is the
// format that cibadmin prints and that is stored on disk.
func Format(e *etree.Element) []byte { return formatAtDepth(e, 0) }

// AppendFormat appends the element's indented text, starting at the given depth.
func AppendFormat(b []byte, e *etree.Element, depth int) []byte {
	return appendElement(b, e, depth)
}

// Compact returns an element as a single line of text without a trailing newline.
func Compact(e *etree.Element) []byte { return formatAtDepth(e, inline) }

// AppendCompact appends the element's text on one line.
func AppendCompact(b []byte, e *etree.Element) []byte {
	return appendElement(b, e, inline)
}

// inline is the depth value that disables indentation and line breaks.
const inline = -1

// formatAtDepth returns the XML text of an element. It preallocates the buffer, because growing
// the buffer would cost more than the formatting.
func formatAtDepth(e *etree.Element, depth int) []byte {
	return appendElement(make([]byte, 0, roughLength(e, depth)), e, depth)
}

// roughLength estimates the length of an element's text, ignoring escapes, text nodes and comments.
func roughLength(e *etree.Element, depth int) int {
	n := len(e.Tag) + len("</>\n")
	if depth != inline {
		n += 2 * depth
		depth++
	}
	if len(e.Child) > 0 {
		n *= 2
	}
	for i := range e.Attr {
		n += len(e.Attr[i].Key) + len(e.Attr[i].Value) + len(` =""`)
	}
	for _, t := range e.Child {
		if c, ok := t.(*etree.Element); ok {
			n += roughLength(c, depth)
		}
	}
	return n
}

func appendElement(b []byte, e *etree.Element, depth int) []byte {
	b = appendIndent(b, depth)
	b = AppendStartTag(b, e, len(e.Child) == 0)
	if len(e.Child) == 0 {
		return appendBreak(b, depth)
	}
	inner := depth
	if depth != inline {
		inner = depth + 1
		if hasText(e) {
			inner = inline // a line break would become part of the text
		}
	}
	if inner != inline {
		b = append(b, '\n')
	}
	for _, t := range e.Child {
		switch t := t.(type) {
		case *etree.Element:
			b = appendElement(b, t, inner)
		case *etree.CharData:
			b = appendText(b, t)
		case *etree.Comment:
			b = appendIndent(b, inner)
			b = append(b, "<!--"...)
			b = append(b, t.Data...)
			b = append(b, "-->"...)
			b = appendBreak(b, inner)
		}
	}
	if inner != inline {
		b = appendIndent(b, depth)
	}
	b = append(b, "</"...)
	b = appendName(b, e.Space, e.Tag)
	b = append(b, '>')
	return appendBreak(b, depth)
}

// appendText appends a text node, escaped or as a CDATA section. Parsed documents never contain CDATA nodes.
func appendText(b []byte, t *etree.CharData) []byte {
	if !t.IsCData() {
		return appendEscaped(b, t.Data, false)
	}
	b = append(b, "<![CDATA["...)
	b = append(b, strings.ReplaceAll(t.Data, "]]>", "]]]]><![CDATA[>")...)
	return append(b, "]]>"...)
}

// AppendStartTag appends the element's start tag, or an empty-element tag if empty is set.
func AppendStartTag(b []byte, e *etree.Element, empty bool) []byte {
	b = append(b, '<')
	b = appendName(b, e.Space, e.Tag)
	for i := range e.Attr {
		a := &e.Attr[i]
		b = append(b, ' ')
		b = appendName(b, a.Space, a.Key)
		b = append(b, '=', '"')
		b = appendEscaped(b, a.Value, true)
		b = append(b, '"')
	}
	if empty {
		b = append(b, '/')
	}
	return append(b, '>')
}

func appendName(b []byte, space, key string) []byte {
	if space != "" {
		b = append(b, space...)
		b = append(b, ':')
	}
	return append(b, key...)
}

const blanks = "                                "

func appendIndent(b []byte, depth int) []byte {
	for n := 2 * depth; n > 0; n -= len(blanks) {
		b = append(b, blanks[:min(n, len(blanks))]...)
	}
	return b
}

func appendBreak(b []byte, depth int) []byte {
	if depth == inline {
		return b
	}
	return append(b, '\n')
}

func hasText(e *etree.Element) bool {
	for _, t := range e.Child {
		if _, ok := t.(*etree.CharData); ok {
			return true
		}
	}
	return false
}

// EscapeAttr escapes a value for use in a double-quoted attribute.
func EscapeAttr(s string) string { return string(appendEscaped(nil, s, true)) }

func appendEscaped(b []byte, s string, attr bool) []byte {
	from := 0
	for i := range len(s) {
		if !mayNeedEscape[s[i]] {
			continue
		}
		if esc := escape(s[i], attr); esc != "" {
			b = append(b, s[from:i]...)
			b = append(b, esc...)
			from = i + 1
		}
	}
	return append(b, s[from:]...)
}

// escapedLen returns the number of bytes that appendEscaped would append.
func escapedLen(s string, attr bool) int {
	n := len(s)
	for i := range len(s) {
		if !mayNeedEscape[s[i]] {
			continue
		}
		if esc := escape(s[i], attr); esc != "" {
			n += len(esc) - 1
		}
	}
	return n
}

// escape returns the escape sequence for a character, or "" if it needs none.
func escape(c byte, attr bool) string {
	switch c {
	case '&':
		return "&amp;"
	case '<':
		return "&lt;"
	case '>':
		return "&gt;"
	case '\r':
		return "&#13;"
	case '"':
		if attr {
			return "&quot;"
		}
	case '\n':
		if attr {
			return "&#10;"
		}
	case '\t':
		if attr {
			return "&#9;"
		}
	}
	return ""
}

// mayNeedEscape marks the characters that may need escaping.
var mayNeedEscape = [256]bool{'&': true, '<': true, '>': true, '\r': true, '"': true, '\n': true, '\t': true}
