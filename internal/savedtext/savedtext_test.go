// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package savedtext

import "testing"

func TestAllEncodingsDecodeToSameText(t *testing.T) {
	for saved, foreign := range map[string]bool{
		"a\né":                        false,
		"\uFEFFa\r\n\uFEFFé\x1a":      false,
		"a\ré":                        true,
		"\xff\xfea\x00\n\x00\xe9\x00": true,
		"\xfe\xff\x00a\x00\n\x00\xe9": true,
		"a\x00\r\x00\n\x00\xe9\x00":   true,
		"\x00a\x00\n\x00\xe9":         true,
	} {
		if text, form := Decode([]byte(saved)); string(text) != "a\né" || (form != "") != foreign {
			t.Errorf("Decode(%q) = %q, %q", saved, text, form)
		}
	}
}
