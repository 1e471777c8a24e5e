// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package heuristics

import (
	"slices"
	"strings"
	"testing"
)

// FuzzExec splits a command line into words, quotes each word, and splits the quoted line again. Both splits must
// yield the same words.
func FuzzExec(f *testing.F) {
	f.Add("/bin/echo a  'b c' \"d \\\" e\" f\\ g '' 'x'y")
	f.Add("/bin/true \\")
	f.Fuzz(func(t *testing.T, line string) {
		c, err := Exec("n", line)
		if err != nil {
			return
		}
		var again strings.Builder
		for _, w := range c.Argv {
			again.WriteString(" '" + strings.ReplaceAll(w, "'", `'\''`) + "'")
		}
		if c2, err := Exec("n", again.String()); err != nil || !slices.Equal(c.Argv, c2.Argv) {
			t.Fatalf("%q became %q: %v", c.Argv, c2.Argv, err)
		}
	})
}
