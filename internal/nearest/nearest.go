// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package nearest finds the intended word for a misspelling, for messages such as: did
// you mean "stonith-enabled"?
package nearest

import (
	"fmt"
	"strings"

	"github.com/hbollon/go-edlib"
)

// maxLength limits the length of a misspelled word. Longer words get no suggestion.
const maxLength = 64

// Word returns the candidate that is most similar to name, or "" if none is similar
// enough.
func Word(name string, candidates []string) string {
	if len(name) > maxLength {
		return ""
	}
	best, dist := "", 3
	if len(name) < 5 {
		dist = 2
	}
	for _, k := range candidates {
		if diff := len(name) - len(k); diff > dist || -diff > dist {
			continue // the lengths alone differ by too many edits
		}
		d := edlib.OSADamerauLevenshteinDistance(name, k) // swapping two adjacent letters is one edit
		if d < dist || d == dist && best != "" && k < best {
			best, dist = k, d
		}
	}
	return best
}

// Hint returns "; did you mean X?" for the end of a message, or "" if no candidate is similar to name.
func Hint(name string, candidates []string) string {
	if w := Word(name, candidates); w != "" {
		return "; did you mean " + w + "?"
	}
	return ""
}

// Aside is like [Hint] for the middle of a sentence, and for candidates in lower case. It returns
// ` (did you mean "X"?)`, and ignores the case of name.
func Aside(name string, candidates []string) string {
	if w := Word(strings.ToLower(name), candidates); w != "" {
		return fmt.Sprintf(" (did you mean %q?)", w)
	}
	return ""
}
