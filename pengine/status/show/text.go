// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package show

import (
	"strings"

	"github.com/quorate/quorate/internal/quote"
)

// A Text builds nested lists as indented text. Headers and items can contain values from the
// configuration, so each is escaped to fit on one line.
type Text struct {
	// Plain omits headers and indentation, for output that programs parse.
	Plain bool

	b        strings.Builder
	depth    int
	itemsEnd int // length of b after the last item
}

// Begin starts a nested list. If the header is empty, it only increases the indentation.
func (t *Text) Begin(header string) {
	if !t.Plain && header != "" {
		t.indent()
		t.b.WriteString(quote.Line(header) + ":\n")
	}
	t.depth++
}

func (t *Text) indent() {
	if t.depth > 0 {
		t.b.WriteString(strings.Repeat("  ", t.depth) + "* ")
	}
}

// Item adds one line.
func (t *Text) Item(line string) {
	if !t.Plain {
		t.indent()
	}
	t.b.WriteString(quote.Line(line) + "\n")
	t.itemsEnd = t.b.Len()
}

// End ends the current list.
func (t *Text) End() { t.depth-- }

// Space adds an empty line.
func (t *Text) Space() { t.b.WriteByte('\n') }

// Line adds a line outside any list. The text is not escaped.
func (t *Text) Line(s string) { t.b.WriteString(s + "\n") }

// String returns the text that has been written.
func (t *Text) String() string { return t.b.String() }

// Take returns the text that has been written and clears the buffer.
func (t *Text) Take() string {
	s := t.b.String()
	t.b.Reset()
	t.itemsEnd = 0
	return s
}

// TakeItems is like [Text.Take], but returns the text only up to the end of the last item. Any
// later text stays in the buffer.
func (t *Text) TakeItems() string {
	s := t.b.String()
	settled := t.itemsEnd
	t.b.Reset()
	t.b.WriteString(s[settled:])
	t.itemsEnd = 0
	return s[:settled]
}
