// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package words

import (
	"strings"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/internal/sensitive"
)

// contextWords is the number of words that Mark shows on each side of the marked word. The limit
// keeps the lines from wrapping.
const contextWords = 5

// Mark formats a command line for an error message, with a second line of carets under the word
// list[at]. If at is len(list), a caret marks the end of the command. Secrets are masked.
func Mark(list []string, at int) string {
	list = Shown(list)
	at = max(0, min(at, len(list)))
	first, end := max(0, at-contextWords), min(len(list), at+contextWords)
	indent, more := "  ", ""
	if first > 0 {
		indent += "… "
	}
	if end < len(list) {
		more = " …"
	}
	before := utf8.RuneCountInString(indent+Join(list[first:at])) + min(at, 1)
	width := max(1, utf8.RuneCountInString(Join(list[at:min(at+1, end)])))
	return indent + Join(list[first:end]) + more + "\n" + strings.Repeat(" ", before) + strings.Repeat("^", width)
}

// Shown returns a copy of a command's words for a message. It masks each secret that is assigned with NAME=VALUE or
// with "set NAME VALUE", and escapes control characters.
func Shown(list []string) []string {
	out := make([]string, len(list))
	for i, w := range list {
		if name, value, ok := strings.Cut(w, "="); i >= 2 && list[i-2] == "set" {
			w = sensitive.Shown(list[i-1][strings.LastIndexByte(list[i-1], '.')+1:], w)
		} else if ok {
			w = name + "=" + sensitive.Shown(name[strings.LastIndexByte(name, ':')+1:], value)
		}
		out[i] = quote.Line(w)
	}
	return out
}
