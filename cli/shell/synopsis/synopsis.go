// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package synopsis interprets the usage line of a command, so that help, completion and argument
// validation all come from the same text. It does no I/O. A usage line looks like this:
//
//	RESOURCE {show NAME|set NAME VALUE} [NODE…]
//
// Braces enclose alternatives, brackets enclose optional parts, and … marks repetition. A word that
// contains a capital letter is a placeholder. Any other word is a literal.
package synopsis

import (
	"maps"
	"slices"
	"strings"
	"unicode"
)

// IsPlaceholder reports whether a word of a usage line stands for a value that the user supplies.
func IsPlaceholder(term string) bool {
	return !strings.HasPrefix(term, "-") && strings.ContainsFunc(term, unicode.IsUpper)
}

// Next returns the words and placeholders that the usage line allows after the arguments typed so
// far.
func Next(usage string, args []string) []string {
	m := matcher{args, map[int][]string{}}
	m.alternatives(usage, []int{0})
	return m.wanted[len(args)]
}

// Check reports whether the arguments match the usage line. On a mismatch, it also returns
// the index of the first bad argument and the words allowed at that index. If an argument
// is missing, the index is len(args).
func Check(usage string, args []string) (at int, expected []string, ok bool) {
	m := matcher{args, map[int][]string{}}
	ends := m.alternatives(usage, []int{0})
	at = slices.Max(slices.AppendSeq(ends, maps.Keys(m.wanted)))
	return at, m.wanted[at], slices.Contains(ends, len(args))
}

// A matcher matches arguments against a usage line. Optional and repeated parts make several parses
// possible, so the matcher tracks them all. Each method matches one part of the line: it takes a
// list of possible start positions in the arguments, and returns the possible end positions.
type matcher struct {
	args   []string
	wanted map[int][]string
}

func (m matcher) alternatives(text string, from []int) []int {
	var ends []int
	for _, sequence := range split(text, '|') {
		at := from
		for _, item := range split(sequence, ' ') {
			at = m.item(item, at)
		}
		ends = append(ends, at...)
	}
	slices.Sort(ends)
	return slices.Compact(ends)
}

func (m matcher) item(text string, from []int) []int {
	var ends []int
	switch one, repeats := strings.CutSuffix(text, "…"); {
	case one == "":
		return from
	case repeats:
		for len(from) > 0 {
			from = slices.DeleteFunc(m.item(one, from), func(at int) bool { return slices.Contains(ends, at) })
			ends = append(ends, from...)
		}
		return ends
	case text[0] == '[' && text[len(text)-1] == ']' && isEnclosed(text):
		return m.alternatives(text[1:len(text)-1]+"|", from)
	case text[0] == '{' && text[len(text)-1] == '}' && isEnclosed(text):
		return m.alternatives(text[1:len(text)-1], from)
	}
	for _, at := range from {
		if !slices.Contains(m.wanted[at], text) {
			m.wanted[at] = append(m.wanted[at], text)
		}
		if at < len(m.args) && (m.args[at] == text || IsPlaceholder(text)) {
			ends = append(ends, at+1)
		}
	}
	return ends
}

// depthChange returns the change in bracket depth that a character causes.
func depthChange(c rune) int {
	switch c {
	case '[', '{':
		return 1
	case ']', '}':
		return -1
	}
	return 0
}

// isEnclosed reports whether one pair of brackets surrounds the whole text. For
// example, it returns false for [A:]B[:C].
func isEnclosed(text string) bool {
	depth := 0
	return strings.IndexFunc(text, func(c rune) bool { depth += depthChange(c); return depth == 0 }) == len(text)-1
}

// split splits text at the separators that are outside brackets.
func split(text string, separator rune) []string {
	var out []string
	depth, begin := 0, 0
	for i, c := range text {
		depth += depthChange(c)
		if c == separator && depth == 0 {
			out, begin = append(out, text[begin:i]), i+1
		}
	}
	return append(out, text[begin:])
}
