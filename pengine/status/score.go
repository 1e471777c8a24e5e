// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"strconv"

	"github.com/quorate/quorate/internal/value"
)

// A Score is a preference between -Infinity and +Infinity.
type Score int

// Infinity is the largest score.
const Infinity Score = 1000000

// Add returns the sum of two scores. The sum is -Infinity if either score is -Infinity, and
// otherwise +Infinity if either score is +Infinity.
func (s Score) Add(o Score) Score {
	switch {
	case s <= -Infinity || o <= -Infinity:
		return -Infinity
	case s >= Infinity || o >= Infinity:
		return Infinity
	}
	return max(-Infinity, min(Infinity, s+o))
}

// String formats the score as it is written in the configuration.
func (s Score) String() string {
	switch {
	case s >= Infinity:
		return "INFINITY"
	case s <= -Infinity:
		return "-INFINITY"
	}
	return strconv.Itoa(int(s))
}

// ParseScore parses a number, INFINITY or -INFINITY. For empty text, it returns the
// default score and true. For invalid text, it returns the default score and false.
func ParseScore(s string, def Score) (score Score, ok bool) {
	n, ok := value.Score(s)
	if !ok {
		return def, s == ""
	}
	return Score(n), true
}

// parseIntAtLeast parses an integer and raises it to a minimum value if it is smaller. It returns
// the default value def if the text is not an integer.
func parseIntAtLeast(s string, def, least int) int {
	n, ok := value.Int(s)
	if !ok {
		return def
	}
	return max(int(min(n, 1<<31-1)), least)
}

// CompareNames compares node names, ignoring case and comparing embedded numbers by value.
func CompareNames(a, b string) int {
	for a != "" && b != "" {
		if isDigit(a[0]) && isDigit(b[0]) {
			i, j := digits(a), digits(b)
			x, _ := strconv.ParseInt(a[:i], 10, 64)
			y, _ := strconv.ParseInt(b[:j], 10, 64)
			switch {
			case x != y:
				return sign(x < y)
			case i != j:
				return sign(i < j)
			}
			a, b = a[i:], b[j:]
			continue
		}
		if x, y := lower(a[0]), lower(b[0]); x != y {
			return sign(x < y)
		}
		a, b = a[1:], b[1:]
	}
	return len(a) - len(b)
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func lower(c byte) byte {
	if c >= 'A' && c <= 'Z' {
		return c + 'a' - 'A'
	}
	return c
}

func digits(s string) int {
	n := 0
	for n < len(s) && isDigit(s[n]) {
		n++
	}
	return n
}

func sign(less bool) int {
	if less {
		return -1
	}
	return 1
}

// ParseAmount parses a utilization value and clamps it to 32 bits.
func ParseAmount(s string) (int64, bool) {
	n, ok := value.Int(s)
	return min(max(n, -1<<31), 1<<31-1), ok
}
