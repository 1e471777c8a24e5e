// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package nearest finds the intended word for a misspelling, for messages such as: did
// you mean "stonith-enabled"?
package nearest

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
		d := distance(name, k)
		if d < dist || d == dist && best != "" && k < best {
			best, dist = k, d
		}
	}
	return best
}

// distance returns the edit distance between two words. Swapping two adjacent letters
// counts as one edit.
func distance(a, b string) int {
	rows := make([][]int, len(a)+1)
	for i := range rows {
		rows[i] = make([]int, len(b)+1)
		rows[i][0] = i
	}
	for j := range rows[0] {
		rows[0][j] = j
	}
	for i := 1; i <= len(a); i++ {
		for j := 1; j <= len(b); j++ {
			cost := 1
			if a[i-1] == b[j-1] {
				cost = 0
			}
			d := min(rows[i-1][j-1]+cost, rows[i-1][j]+1, rows[i][j-1]+1)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				d = min(d, rows[i-2][j-2]+1)
			}
			rows[i][j] = d
		}
	}
	return rows[len(a)][len(b)]
}
