// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quote

import (
	"os/exec"
	"strings"
	"testing"
)

func TestControlCharactersAreEscaped(t *testing.T) {
	for s, want := range map[string]string{
		"":                                "",
		"größe\t:\t日本 \\n":                "größe\t:\t日本 \\n",
		"a\nOnline: [ b ]\r":              `a\nOnline: [ b ]\r`,
		"\x1b[2J\u009b2J\x7f\x9b":         `\x1b[2J\u009b2J\x7f\x9b`,
		"x\u202ey\u2066z\u200f\u2028\x00": `x\u202ey\u2066z\u200f\u2028\x00`,
		"\ufffd":                          "\ufffd",
	} {
		got := Line(s)
		if got != want {
			t.Errorf("%q became %q, not %q", s, got, want)
		}
		if !Plain(got) || Plain(s) != (s == want) {
			t.Errorf("%q: plain %v, afterwards %v", s, Plain(s), Plain(got))
		}
	}
}

func FuzzShell(f *testing.F) {
	for _, s := range []string{"", "web", "it's", `$(x) "y" \`, "a\nb", "-x", "~", "größe"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		if strings.Contains(s, "\x00") {
			return // arguments cannot contain NUL
		}
		out, err := exec.Command("sh", "-c", "printf %s "+Shell(s)).Output()
		if err != nil || string(out) != s {
			t.Errorf("%q came back as %q, %v", s, out, err)
		}
	})
}
