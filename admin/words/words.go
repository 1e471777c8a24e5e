// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package words

import (
	"errors"
	"strings"
)

var (
	// ErrQuote is returned for a line with an unterminated quote.
	ErrQuote = errors.New("no closing quotation")
	// ErrEscape is returned for a line that ends with a backslash.
	ErrEscape = errors.New("the line ends with a backslash that escapes nothing")
)

// Split splits a line into words.
func Split(line string) ([]string, error) {
	var out []string
	var word strings.Builder
	begun := false
	for i := 0; i < len(line); i++ {
		c := line[i]
		switch {
		case c == ' ' || c == '\t' || c == '\n' || c == '\r':
			if begun {
				out = append(out, word.String())
				word.Reset()
				begun = false
			}
			continue
		case c == '\'' || c == '"':
			n, err := parseQuoted(&word, line[i:])
			if err != nil {
				return nil, err
			}
			i += n
		case c == '\\':
			i++
			if i == len(line) {
				return nil, ErrEscape
			}
			word.WriteByte(line[i])
		default:
			word.WriteByte(c)
		}
		begun = true
	}
	if begun {
		out = append(out, word.String())
	}
	return out, nil
}

// parseQuoted parses the quoted string at the start of s and returns the index of its closing quote.
// Inside double quotes, a backslash escapes a double quote or another backslash. Any other
// backslash is literal.
func parseQuoted(word *strings.Builder, s string) (end int, err error) {
	for i := 1; i < len(s); i++ {
		switch {
		case s[i] == s[0]:
			return i, nil
		case s[0] == '"' && s[i] == '\\' && i+1 < len(s) && (s[i+1] == '"' || s[i+1] == '\\'):
			i++
		}
		word.WriteByte(s[i])
	}
	return 0, ErrQuote
}

// Open reports whether text ends inside a quoted string.
func Open(text string) bool {
	_, err := Split(text)
	return errors.Is(err, ErrQuote)
}

// Plain reports whether a word needs no quoting in any position.
func Plain(s string) bool {
	for _, c := range []byte(s) {
		switch {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', c == '_', c == '.', c == '-':
		default:
			return false
		}
	}
	return s != ""
}

// Quote encloses s in double quotes if s needs quoting (see [Plain]). It escapes a backslash only
// where necessary, so that regular expressions and Windows paths stay readable.
func Quote(s string) string {
	if Plain(s) {
		return s
	}
	var b strings.Builder
	b.WriteByte('"')
	for i := range len(s) {
		if s[i] == '"' || s[i] == '\\' && (i+1 == len(s) || s[i+1] == '"' || s[i+1] == '\\') {
			b.WriteByte('\\')
		}
		b.WriteByte(s[i])
	}
	b.WriteByte('"')
	return b.String()
}

// Join joins words into a line. It is the inverse of [Split].
func Join(list []string) string {
	out := make([]string, len(list))
	for i, w := range list {
		out[i] = w
		if w == "" || strings.ContainsAny(w, " \t\r\n\"'\\") {
			out[i] = Quote(w)
		}
	}
	return strings.Join(out, " ")
}
