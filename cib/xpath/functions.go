// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package xpath

import (
	"fmt"
	"strings"
)

// functions are the functions that expressions may use, those of XPath 1.0 and four later
// ones, with what each costs for a byte of text. The library also has replace and string-join, which
// can make long texts of short ones.
var functions = map[string]int{
	"boolean": 0, "ceiling": 0, "count": 0, "false": 0, "floor": 0, "last": 0, "local-name": 0, "name": 0,
	"namespace-uri": 0, "not": 0, "number": 1, "position": 0, "round": 0, "sum": 1, "true": 0,
	"concat": 8, "contains": 1, "normalize-space": 8, "starts-with": 0, "string": 0, "string-length": 1,
	"substring": 8, "substring-after": 1, "substring-before": 1, "translate": 16,
	"ends-with": 0, "lower-case": 8, "matches": 64, "reverse": 0,
}

// notFunctions are the words that may stand before a parenthesis beside functions.
var notFunctions = map[string]bool{
	"and": true, "or": true, "div": true, "mod": true,
	"node": true, "text": true, "comment": true, "processing-instruction": true,
}

// bytesPerStep is how many bytes a function with a cost of 1 gets through while the
// navigator takes a step.
const bytesPerStep = 128

// bytesPerCall is what a call costs for any text, in bytes.
const bytesPerCall = 8

// A price is what an expression's functions cost beside the steps of the navigator.
type price struct {
	value int // for each byte of a value: of the most expensive nest of functions
	fixed int // for each time that all is evaluated: of the texts in the expression
}

// survey refuses functions that are none of XPath 1.0, and returns the price of the
// others. What else is wrong with an expression is for the compiler to find.
func survey(expr string) (price, error) {
	var p price
	var open []int // what a byte costs within each open parenthesis
	cost := func() int {
		if len(open) == 0 {
			return 0
		}
		return open[len(open)-1]
	}
	word := ""
	for i := 0; i < len(expr); i++ {
		switch c := expr[i]; {
		case c == '\'' || c == '"':
			n := strings.IndexByte(expr[i+1:], c)
			if n < 0 {
				return p, nil
			}
			p.fixed += n * cost()
			i += n + 1
			word = ""
		case c == '(':
			own, ok := functions[word]
			if !ok && word != "" && !notFunctions[word] {
				return p, fmt.Errorf("%w: %s() is no function of XPath 1.0", ErrSyntax, word)
			}
			if word == "matches" {
				own *= 1 + len(expr)/32 // matching also costs by the length of the pattern
			}
			p.fixed += own * bytesPerCall
			open = append(open, cost()+own)
			p.value = max(p.value, cost())
			word = ""
		case c == ')':
			open = open[:max(0, len(open)-1)]
			word = ""
		case strings.IndexByte(" \t\r\n", c) >= 0:
			// A function's name may stand apart from its parenthesis.
		case nameByte(c):
			if i > 0 && !nameByte(expr[i-1]) {
				word = ""
			}
			word += string(c)
		default:
			word = ""
		}
	}
	return p, nil
}

func nameByte(c byte) bool {
	return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '-' || c == '_' || c == '.' || c >= 0x80
}
