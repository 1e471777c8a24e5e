// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package words

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/lazy"
)

// FromArguments converts a program's arguments to words. crmsh joins its arguments and splits the line again, so
// callers that use no shell pass arguments such as ip="192.0.2.1" and expect the quotation marks to be removed.
// FromArguments does the same, with these exceptions:
//
//   - An argument with whitespace is one word and stays as it is (see [isVerbatim]).
//   - An apostrophe or quotation mark inside a value stays if nothing closes it, as does a final backslash.
//   - An empty argument is a word if it is the value in "set NAME VALUE" or "options NAME VALUE".
//
// The result altered lists the indexes of the arguments that lost characters from within a value, as opposed to
// quotation marks around it. The caller may have meant those characters literally.
func FromArguments(args []string) (list []string, altered []int, err error) {
	for i := 0; i < len(args); {
		if isVerbatim(args[i]) || isEmptyValue(args, i) {
			list = append(list, args[i])
			i++
			continue
		}
		found, n := splitShortest(args[i:])
		switch {
		case n == 0 && quotedValueStart().MatchString(args[i]):
			return nil, nil, fmt.Errorf("%w in argument %d of the command; close it, or put a backslash before it", ErrQuote, i+1)
		case n == 0:
			found, n = args[i:i+1], 1
		case altersValue(strings.Join(args[i:i+n], " ")):
			altered = append(altered, i)
		}
		list = append(list, found...)
		i += n
	}
	return list, altered, nil
}

var (
	// quotedValueStart matches the start of a word or a NAME=VALUE pair whose value begins with a quotation mark.
	quotedValueStart = lazy.Regexp(`^([^\s='"]*=)?['"]`)
	// quotedValue matches a word or a NAME=VALUE pair whose whole value is quoted.
	quotedValue = lazy.Regexp(`(?s)^([^\s='"]*=)?('[^']*'|"([^"\\]|\\.)*")(\s|$)`)
)

// isVerbatim reports whether an argument is one word regardless of its content. That holds for an argument with
// whitespace, which the caller's shell has already unquoted. As in crmsh, the exception is an argument with both
// kinds of quotation marks, such as description="it's mine", but only if its whole value is quoted.
func isVerbatim(arg string) bool {
	if !strings.Contains(arg, " ") && len(strings.Fields(arg)) < 2 {
		return false
	}
	hasBothKinds := strings.Contains(arg, `"`) && strings.Contains(arg, "'")
	return !hasBothKinds || !quotedValue().MatchString(arg) || Open(arg)
}

// isEmptyValue reports whether args[i] is an empty argument that the command assigns to a setting.
func isEmptyValue(args []string, i int) bool {
	return args[i] == "" && i >= 2 && i == len(args)-1 && (args[i-2] == "set" || args[i-2] == "options")
}

// splitShortest joins the fewest leading arguments that close every quotation, and splits them into words. It also
// returns the number of those arguments, which is 0 if a quotation stays open.
func splitShortest(args []string) (list []string, n int) {
	for n < len(args) && !isVerbatim(args[n]) {
		n++
		if list, err := Split(strings.Join(args[:n], " ")); err == nil {
			return list, n
		}
	}
	return nil, 0
}

// altersValue reports whether splitting text removes more than the quotation marks around a value.
func altersValue(text string) bool {
	return strings.ContainsAny(text, `'"\`) && !quotedValue().MatchString(text)
}
