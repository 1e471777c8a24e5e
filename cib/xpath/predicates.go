// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package xpath

import (
	"slices"
	"strings"
)

// conditionFunctions lists the functions that return a boolean or a string.
var conditionFunctions = []string{
	"boolean", "concat", "contains", "ends-with", "false", "local-name", "lower-case", "matches", "name", "namespace-uri",
	"normalize-space", "not", "starts-with", "string", "substring", "substring-after", "substring-before", "translate", "true",
}

// markConditions returns an equivalent expression, in which " or false()" follows each predicate that consists of a call to
// one of conditionFunctions.
//
// The library assumes that any call may return a position. It then sorts the matches by counting the preceding siblings of
// each, which takes quadratic time. The operator tells it that the predicate is a plain condition.
func markConditions(expr string) string {
	var out strings.Builder
	var open []int // the offsets of the unclosed brackets and parentheses
	copied, lastGroup := 0, -1
	for i := 0; i < len(expr); i++ {
		switch c := expr[i]; c {
		case '\'', '"':
			i += 1 + strings.IndexByte(expr[i+1:], c)
		case '[', '(':
			open = append(open, i)
		case ']', ')':
			if len(open) == 0 {
				return expr
			}
			begin := open[len(open)-1]
			open = open[:len(open)-1]
			if c == ']' && lastGroup > begin && strings.HasSuffix(strings.TrimSpace(expr[:i]), ")") &&
				slices.Contains(conditionFunctions, strings.TrimSpace(expr[begin+1:lastGroup])) {
				out.WriteString(expr[copied:i] + " or false()")
				copied = i
			}
			lastGroup = begin
		}
	}
	if copied == 0 {
		return expr
	}
	return out.String() + expr[copied:]
}
