// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package secret

import (
	"bytes"
	"cmp"
	"slices"
	"unicode"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/sensitive"
)

const (
	// redactedText is the text that replaces a secret in an agent's output.
	redactedText = "***"
	// minRedactedLen is the minimum length in bytes of a value that is redacted. A shorter value
	// is too weak a secret to be worth hiding, and redacting it would garble the text.
	minRedactedLen = 3
	// minSubstringLen determines whether a secret is redacted when it appears inside a longer word. That happens only
	// if the secret has at least this length. A shorter secret is redacted only where it forms a whole word.
	minSubstringLen = 8
)

// Named reports whether a parameter's name suggests that its value is a secret. For example, it
// returns true for "password". It returns false for "password_file", because that parameter holds
// only the location of a secret.
func Named(name string) bool { return sensitive.Named(name) }

// A Blanker redacts secrets from text.
type Blanker struct{ values [][]byte }

// Among returns a Blanker that redacts the values of an agent's secret parameters. The first
// argument holds the parameters as configured. The second holds the same parameters with the
// secrets filled in. A parameter is secret if its configured value is the placeholder "lrm://", or
// if [Named] returns true for its name.
func Among(given, whole map[string]string) Blanker {
	var values []string
	for name, value := range whole {
		if Named(name) || given[name] == placeholder {
			values = append(values, value)
		}
	}
	return Of(values)
}

// The Of function returns a Blanker that redacts each string in the list. It ignores strings that
// are too short to be secrets.
func Of(values []string) Blanker {
	var b Blanker
	for _, v := range values {
		if len(v) >= minRedactedLen && v != placeholder {
			b.values = append(b.values, []byte(v))
		}
	}
	// Sort the longest values first, because one secret may contain another.
	slices.SortFunc(b.values, func(x, y []byte) int { return cmp.Or(len(y)-len(x), bytes.Compare(x, y)) })
	b.values = slices.CompactFunc(b.values, bytes.Equal)
	return b
}

// Blank returns text with each secret replaced by "***".
func (b Blanker) Blank(text []byte) []byte {
	for _, v := range b.values {
		text = replace(text, v)
	}
	return text
}

func replace(text, value []byte) []byte {
	var out []byte
	from := 0
	for at := 0; ; {
		i := bytes.Index(text[at:], value)
		if i < 0 {
			break
		}
		begin, end := at+i, at+i+len(value)
		if len(value) < minSubstringLen && !isWholeWord(text, begin, end) {
			at = begin + 1
			continue
		}
		out = append(append(out, text[from:begin]...), redactedText...)
		from, at = end, end
	}
	if from == 0 {
		return text
	}
	return append(out, text[from:]...)
}

// isWholeWord reports whether text[begin:end] is neither part of a longer word nor the name in name=value. Redacting
// either would garble the text, and would let the reader infer the secret from what is missing.
func isWholeWord(text []byte, begin, end int) bool {
	before, _ := utf8.DecodeLastRune(text[:begin])
	after, _ := utf8.DecodeRune(text[end:])
	inWord := func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) || r == '_' }
	return !inWord(before) && !inWord(after) && after != '='
}
