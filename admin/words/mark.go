// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package words

import (
	"strings"
	"unicode/utf8"
)

// contextWords is the number of words that Mark shows on each side of the marked word. The limit
// keeps the lines from wrapping.
const contextWords = 5

// Mark formats a command line for an error message, with a second line of carets under the word
// list[at]. If at is len(list), a caret marks the end of the command.
func Mark(list []string, at int) string {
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
