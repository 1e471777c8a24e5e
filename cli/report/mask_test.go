// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package report

import (
	"testing"

	"github.com/quorate/quorate/internal/paths"
)

func TestValuesOfSecretVariablesAreMasked(t *testing.T) {
	m, err := newMask([]string{"passw.*"}, paths.Tree{Root: t.TempDir()}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		`passwd=x user=y`:             `passwd=*** user=y`,
		`{"Password" : "a b", "n":1}`: `{"Password" : ***, "n":1}`,
		"a=passwd='x=1' password:\tz": "a=passwd=*** password:\t***",
		`=x :y passwd=`:               `=x :y passwd=`,
	} {
		if got := string(m.maskText([]byte(text))); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}
