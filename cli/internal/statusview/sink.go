// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package statusview

import (
	"fmt"
	"html"
	"io"
	"strings"

	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/pengine/status/show"
)

// A sink renders the status as text or as HTML. The status consists of nested lists with headers,
// and each top-level list is a section. Headers and items are escaped, because they contain names
// and values from the configuration that could include line breaks.
type sink interface {
	show.List

	// line writes text between two sections. Line breaks in the text are not escaped, so the text
	// must be trusted.
	line(text string)
}

// textSink renders plain text. It indents by two spaces per level, starts each item with an asterisk, and
// separates sections with an empty line.
type textSink struct {
	w        io.Writer
	depth    int
	sections int
}

func (t *textSink) Begin(header string) {
	header = quote.Line(header)
	switch {
	case header == "":
	case t.depth == 0:
		if t.sections > 0 {
			fmt.Fprintln(t.w)
		}
		t.sections++
		fmt.Fprintf(t.w, "%s:\n", header)
	default:
		t.Item(header + ":")
	}
	t.depth++
}

func (t *textSink) Item(text string) {
	fmt.Fprintf(t.w, "%s* %s\n", strings.Repeat("  ", t.depth), quote.Line(text))
}

func (t *textSink) End() { t.depth-- }

func (t *textSink) line(text string) { fmt.Fprintln(t.w, text) }

// htmlSink writes headings and nested lists.
type htmlSink struct {
	w     io.Writer
	depth int
}

func (h *htmlSink) Begin(header string) {
	header = quote.Line(header)
	switch {
	case header == "":
		fmt.Fprint(h.w, "<li>\n<ul>\n")
	case h.depth == 0:
		fmt.Fprintf(h.w, "<h2>%s</h2>\n<ul>\n", html.EscapeString(header))
	default:
		fmt.Fprintf(h.w, "<li>\n<h3>%s</h3>\n<ul>\n", html.EscapeString(header))
	}
	h.depth++
}

func (h *htmlSink) Item(text string) {
	fmt.Fprintf(h.w, "<li>%s</li>\n", html.EscapeString(quote.Line(text)))
}

func (h *htmlSink) End() {
	h.depth--
	fmt.Fprint(h.w, "</ul>\n")
	if h.depth > 0 {
		fmt.Fprint(h.w, "</li>\n")
	}
}

func (h *htmlSink) line(text string) {
	if text = strings.TrimSpace(text); text != "" {
		fmt.Fprintf(h.w, "<p>%s</p>\n", html.EscapeString(text))
	}
}
