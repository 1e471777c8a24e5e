// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package pattern compiles the regular expressions in a cluster's configuration. They are written for the GNU C
// library, which adds a few forms to the POSIX extended syntax. Go would read some of them as literal
// characters, and the expression would then match nothing.
package pattern

import (
	"regexp"
	"strings"
)

// Compile compiles an expression that prefers the longest match, as POSIX requires.
func Compile(expr string) (*regexp.Regexp, error) {
	expr = translate(expr)
	if re, err := regexp.CompilePOSIX(expr); err == nil {
		return re, nil
	}
	// Only Go's default syntax has escapes such as \b and \w. However, it rejects repetitions such as a**.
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

// translate replaces the GNU anchors with those of Go, which has one anchor for both ends of a word. It also adds the
// missing minimum to an interval such as {,2}.
func translate(expr string) string {
	return strings.NewReplacer(`\\`, `\\`, `\<`, `\b`, `\>`, `\b`, "\\`", `^`, `\'`, `$`, `\{`, `\{`, `{,`, `{0,`).Replace(expr)
}
