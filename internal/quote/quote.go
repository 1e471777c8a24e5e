// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quote

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Line returns s as a single printable line. Control characters, bidirectional marks and
// invalid UTF-8 are escaped, as in \n, \x1b and \u202e. Tabs are kept.
func Line(s string) string {
	if Plain(s) {
		return s
	}
	var b strings.Builder
	for len(s) > 0 {
		r, n := utf8.DecodeRuneInString(s)
		switch {
		case r == utf8.RuneError && n == 1:
			fmt.Fprintf(&b, `\x%02x`, s[0])
		case !needsEscape(r):
			b.WriteString(s[:n])
		case r == '\n':
			b.WriteString(`\n`)
		case r == '\r':
			b.WriteString(`\r`)
		case r < utf8.RuneSelf:
			fmt.Fprintf(&b, `\x%02x`, r)
		default:
			fmt.Fprintf(&b, `\u%04x`, r)
		}
		s = s[n:]
	}
	return b.String()
}

// Plain reports whether s is a single line that needs no escaping.
func Plain(s string) bool {
	return strings.IndexFunc(s, needsEscape) < 0 && utf8.ValidString(s)
}

// needsEscape reports whether r is a control or formatting character that must be escaped.
func needsEscape(r rune) bool {
	return r != '\t' && unicode.IsControl(r) || r == 0x2028 || r == 0x2029 || r == 0xFFFE || r == 0xFFFF ||
		unicode.Is(unicode.Bidi_Control, r)
}

// Shell quotes s as a single word for a POSIX shell.
func Shell(s string) string {
	if s != "" && strings.IndexFunc(s, func(c rune) bool {
		return !(c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || strings.ContainsRune("-_.:=/@%+,", c))
	}) < 0 {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}
