// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package xpath

import (
	"slices"
	"strings"
)

// splitArguments returns the source text of a call's arguments. The text must begin after the opening parenthesis. The
// result is nil if the call does not end.
func splitArguments(text string) []string {
	var args []string
	depth, start := 0, 0
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\'' || c == '"':
			i += 1 + strings.IndexByte(text[i+1:], c)
		case c == '(' || c == '[':
			depth++
		case depth > 0 && (c == ')' || c == ']'):
			depth--
		case depth == 0 && c == ',':
			args, start = append(args, text[start:i]), i+1
		case c == ')':
			return append(args, text[start:i])
		}
	}
	return nil
}

// literalValue returns the string that an argument stands for, and reports whether the argument is a string literal.
func literalValue(arg string) (string, bool) {
	arg = strings.Trim(arg, whiteSpace)
	if arg == "" || arg[0] != '\'' && arg[0] != '"' {
		return "", false
	}
	value, rest, closed := strings.Cut(arg[1:], arg[:1])
	return value, closed && rest == ""
}

// arithmeticWords lists the operators and functions that can compute a number with many digits.
var arithmeticWords = []string{"div", "mod", "number", "sum", "round", "floor", "ceiling"}

// ownText returns an upper bound on the length of the text that an argument supplies itself, as opposed to the text
// that it reads from the document. That text consists of literals and computed numbers.
func ownText(arg string) int {
	length, computes := longestCount, false
	for i := 0; i < len(arg); i++ {
		switch c := arg[i]; {
		case c == '\'' || c == '"':
			n := 1 + strings.IndexByte(arg[i+1:], c)
			length += n
			i += n
		case c >= '0' && c <= '9':
			length++
		case c == '+' || c == '-':
			computes = true
		case c == '*': // After these characters, the asterisk is a wildcard.
			computes = computes || i > 0 && !strings.ContainsRune("/@:(", rune(arg[i-1]))
		case c != '.' && nameByte(c):
			start := i
			for i+1 < len(arg) && nameByte(arg[i+1]) {
				i++
			}
			computes = computes || slices.Contains(arithmeticWords, arg[start:i+1])
		}
	}
	if computes {
		return length + longestNumber
	}
	return length
}
