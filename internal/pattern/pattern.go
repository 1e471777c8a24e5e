// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package pattern compiles the regular expressions in a cluster's configuration. These
// expressions are written for the GNU C library, which supports a few extensions to the POSIX
// extended syntax. Go's regexp package would treat some of the extensions as literal
// characters, so the expression would match nothing.
package pattern

import (
	"cmp"
	"regexp"

	"github.com/quorate/quorate/internal/lazy"
)

// Compile compiles a regular expression. The result prefers the longest match, as POSIX
// requires.
func Compile(expr string) (*regexp.Regexp, error) {
	expr = translate(expr)
	if re, err := regexp.CompilePOSIX(expr); err == nil {
		return re, nil
	}
	// Go's POSIX syntax lacks escapes such as \b and \w, so fall back to Go's default syntax.
	// The default syntax is not tried first, because it rejects repetitions such as a**.
	re, err := regexp.Compile(expr)
	if err == nil {
		re.Longest()
	}
	return re, err
}

// CompileFold compiles an expression that ignores case. It is not suitable for extracting submatches.
func CompileFold(expr string) (*regexp.Regexp, error) {
	return regexp.Compile("(?i)" + translate(expr))
}

// The element pattern matches one of three things: a bracket expression, an escaped character, or the beginning of an
// interval that has no minimum, such as {,2}.
var element = lazy.Regexp(`\[\^?]?(?:\[:[a-z]+:]|[^]])*]|\\.|\{,`)

// goForms maps the GNU extensions to Go's syntax. Go does not distinguish the start of a word from its end, so both \<
// and \> become \b. An interval gets its missing minimum, so that {,2} becomes {0,2}.
var goForms = map[string]string{`\<`: `\b`, `\>`: `\b`, "\\`": `^`, `\'`: `$`, `{,`: `{0,`}

// translate rewrites GNU extensions in Go's syntax. It leaves bracket expressions unchanged, because the same
// characters have no special meaning inside brackets.
func translate(expr string) string {
	return element().ReplaceAllStringFunc(expr, func(form string) string { return cmp.Or(goForms[form], form) })
}
