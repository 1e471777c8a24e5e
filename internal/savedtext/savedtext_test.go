// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package savedtext

import (
	"errors"
	"testing"
)

func TestMarksAndWindowsLineEndingsDoNotChangeText(t *testing.T) {
	for _, saved := range []string{
		"a\né",
		"\uFEFFa\r\n\uFEFFé\x1a",
		"\xff\xfea\x00\r\x00\n\x00\xe9\x00",
		"\xfe\xff\x00a\x00\n\x00\xe9",
	} {
		if text, err := Decode([]byte(saved)); text != "a\né" || err != nil {
			t.Errorf("Decode(%q) = %q, %v", saved, text, err)
		}
	}
}

func TestUnsupportedFormsAreNamed(t *testing.T) {
	for saved, want := range map[string]error{
		"# a\rb=1\r":                    errLoneCR,
		"# a\rb=1\n":                    errLoneCR,
		"\rb=1":                         errLoneCR,
		"\xff\xfe#\x00\r\x00b\x00":      errLoneCR,
		"#\x00\n\x00b\x00":              errWide,
		"\x00#\x00\n\x00b":              errWide,
		"\xff\xfe\x00\x00#\x00\x00\x00": errWide,
		"\x00\x00\xfe\xff\x00\x00\x00#": errWide,
		"a\r\r\nb\r":                    nil,
		"":                              nil,
	} {
		if _, err := Decode([]byte(saved)); !errors.Is(err, want) {
			t.Errorf("Decode(%q) returns the error %v, want %v", saved, err, want)
		}
	}
}
