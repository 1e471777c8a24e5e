// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lazy

import (
	"regexp"
	"sync"
)

// Regexp returns a function that compiles expr on its first call. A test in internal/arch
// compiles all such expressions, so that an invalid one is caught before it is used.
func Regexp(expr string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expr) })
}
