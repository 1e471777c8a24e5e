// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package xpath

import (
	"fmt"
	"strings"
)

// functionCosts maps each allowed XPath function to its cost per byte of text. The map has the functions of XPath
// 1.0 and the six functions from later versions that the XPath library supports. The functions matches(), replace()
// and string-join() have further costs; see [callCost.addGrowth].
var functionCosts = map[string]int64{
	"boolean": 0, "ceiling": 0, "count": 0, "false": 0, "floor": 0, "last": 0, "local-name": 0, "name": 0,
	"namespace-uri": 0, "not": 0, "number": 1, "position": 0, "round": 0, "sum": 1, "true": 0,
	"concat": 8, "contains": 1, "normalize-space": 8, "starts-with": 0, "string": 0, "string-length": 1,
	"substring": 8, "substring-after": 1, "substring-before": 1, "translate": 16,
	"ends-with": 0, "lower-case": 8, "matches": 64, "replace": 32, "reverse": 0, "string-join": 8,
}

// notFunctions lists the operators and node tests that may precede a parenthesis.
var notFunctions = map[string]bool{
	"and": true, "or": true, "div": true, "mod": true,
	"node": true, "text": true, "comment": true, "processing-instruction": true,
}

// bytesPerStep converts the cost of XPath functions into navigator steps. A function with cost 1 can process this many
// bytes in the time that one step takes.
const bytesPerStep = 128

// bytesPerCall is the fixed overhead of a function call, expressed in bytes of text.
const bytesPerCall = 8

// A callCost is the cost of the function calls in an expression. It is charged in addition
// to the cost of visiting nodes.
type callCost struct {
	value int64 // cost per byte of a value, for the most expensive chain of nested calls
	fixed int64 // cost per evaluation, for the calls and their string literals
	// searches has an entry for each call of matches() or replace().
	searches []search
}

// checkFunctions rejects an expression that calls a function that is not allowed.
// Otherwise it returns the cost of the expression's function calls. It leaves all other
// errors to the XPath compiler.
func checkFunctions(expr string) (callCost, error) {
	var p callCost
	var growing []growingCall
	var open []int64 // cost per byte inside each open parenthesis
	cost := func() int64 {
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
				err := p.addGrowth(growing)
				return p, err
			}
			p.fixed += int64(n) * cost()
			i += n + 1
			word = ""
		case c == '(':
			own, ok := functionCosts[word]
			if !ok && word != "" && !notFunctions[word] {
				return callCost{}, fmt.Errorf("%w: %s() is not a function of XPath 1.0", ErrSyntax, word)
			}
			if word == "matches" || word == "replace" || word == "string-join" {
				growing = append(growing, growingCall{name: word, start: i + 1, args: splitArguments(expr[i+1:])})
			}
			p.fixed += own * bytesPerCall
			open = append(open, cost()+own)
			p.value = max(p.value, cost())
			word = ""
		case c == ')':
			open = open[:max(0, len(open)-1)]
			word = ""
		case strings.IndexByte(whiteSpace, c) >= 0:
			// White space may separate a function name from its parenthesis.
		case nameByte(c):
			if i > 0 && !nameByte(expr[i-1]) {
				word = ""
			}
			word += string(c)
		default:
			word = ""
		}
	}
	err := p.addGrowth(growing)
	return p, err
}

const whiteSpace = " \t\r\n"

func nameByte(c byte) bool {
	return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '-' || c == '_' || c == '.' || c >= 0x80
}
