// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package xpath

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// descendantStep matches text that ends in a step on one of the explicit descendant axes.
var descendantStep = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`descendant(-or-self)?\s*::[^\[\]/|]*$`) })

// attributeTest matches text that begins with a predicate that only tests attributes.
var attributeTest = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^\[\s*@[^\[\]()]*\]`) })

// rewrite returns an equivalent expression that avoids three faults of the library:
//
//   - It counts the positions in (PATH)[N] out of document order. It does sort a union, so PATH gets an empty second operand.
//   - It skips nested matches of descendant::NAME[PREDICATE] if another descendant step follows. A step "." prevents that.
//   - It takes a predicate such as [not(@a)] for a position, which costs a time that is quadratic in the number of
//     siblings. It knows that [true() and not(@a)] is a boolean.
//
// The library also miscounts the position in descendant::NAME[PREDICATE][N]. That form is refused.
func rewrite(expr string) (string, error) {
	var b strings.Builder
	var quote byte
	var open []bool // for each open predicate, whether its step is on a descendant axis
	continues := false
	for i := range len(expr) {
		c, rest := expr[i], strings.TrimLeft(expr[i+1:], whiteSpace)
		before, after := "", ""
		switch {
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '\'' || c == '"':
			quote = c
		case c == ')' && strings.HasPrefix(rest, "[") && !strings.HasSuffix(strings.TrimRight(expr[:i], whiteSpace), "("):
			before = "|/.."
		case c == '[':
			open = append(open, continues || strings.Contains(expr, "descendant") && descendantStep().MatchString(expr[:i]))
			continues = false
			if isBooleanCall(rest) {
				after = "true() and "
			}
		case c == ']' && len(open) > 0:
			isDescendant := open[len(open)-1]
			open, continues = open[:len(open)-1], isDescendant && strings.HasPrefix(rest, "[")
			if continues && !attributeTest().MatchString(rest) {
				return "", fmt.Errorf("%w: a second predicate on the descendant axis may only test attributes: "+
					"join the predicates with 'and', or write (PATH)[N]", ErrSyntax)
			}
			if isDescendant && strings.HasPrefix(rest, "/") {
				after = "/."
			}
		}
		b.WriteString(before + expr[i:i+1] + after)
	}
	return b.String(), nil
}

// booleanFunctions lists the functions whose result is a boolean.
var booleanFunctions = []string{"boolean", "contains", "ends-with", "matches", "not", "starts-with"}

// isBooleanCall reports whether text, which follows an opening bracket, begins with one call of a boolean function and the
// closing bracket.
func isBooleanCall(text string) bool {
	name, rest, _ := strings.Cut(text, "(")
	if !slices.Contains(booleanFunctions, strings.Trim(name, whiteSpace)) {
		return false
	}
	args := splitArguments(rest)
	return args != nil && strings.HasPrefix(strings.TrimLeft(rest[len(strings.Join(args, ","))+1:], whiteSpace), "]")
}
