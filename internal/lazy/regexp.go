// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lazy

import (
	"regexp"
	"sync"
)

// Regexp returns a function that compiles the expression once. A test of internal/arch
// compiles all of them, so that a wrong one does not wait for its first use to show.
func Regexp(expr string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expr) })
}
