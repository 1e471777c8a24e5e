// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package invariant

import "fmt"

// A Violation is the panic value for a violated invariant.
type Violation struct {
	Msg string
}

// Error implements error, so that a recovered Violation prints its message.
func (v Violation) Error() string { return "invariant: " + v.Msg }

// Check panics with a [Violation] if ok is false. The message should state the invariant
// and the values that violate it.
func Check(ok bool, format string, args ...any) {
	if !ok {
		panic(Violation{Msg: fmt.Sprintf(format, args...)})
	}
}

// Unreachable panics with a [Violation]. It marks code that must never be reached.
func Unreachable(format string, args ...any) {
	panic(Violation{Msg: fmt.Sprintf("unreachable: "+format, args...)})
}
