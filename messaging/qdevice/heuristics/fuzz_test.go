// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package heuristics

import (
	"slices"
	"strings"
	"testing"
)

// FuzzReply checks that only an echo reply with the request's ID is accepted.
func FuzzReply(f *testing.F) {
	f.Add([]byte{0, 0, 0, 0, 0, 7, 0, 1, 'x'}, false)
	f.Add([]byte{129, 0, 0, 0, 0, 7, 0, 1}, true)
	f.Add([]byte{3, 1, 0, 0, 0, 0, 0, 0, 0x45, 0, 0, 28}, false)
	f.Fuzz(func(t *testing.T, b []byte, v6 bool) {
		kind := byte(0)
		if v6 {
			kind = 129
		}
		want := len(b) >= 8 && b[0] == kind && b[4] == 0 && b[5] == 7
		if got := isReply(b, v6, 7); got != want {
			t.Fatalf("%x counts: %v", b, got)
		}
		if isReply(b, v6, 7) && !isReply(b, v6, anyID) {
			t.Fatalf("%x counts for one id and not for any", b)
		}
	})
}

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
