// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package report

import (
	"fmt"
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

func TestSchedulerInputKeepsItsIdentifiersAndLosesItsOwnSecrets(t *testing.T) {
	m, err := newMask([]string{"passw.*"}, paths.Tree{Root: t.TempDir()}, nil)
	if err != nil {
		t.Fatal(err)
	}
	const input = `<primitive id="fence-a" description="login with %[1]s"><nvpair id="fence-a-password" name="password" value="%[1]s"/>` +
		`<nvpair id="t" name="api_token" value="%[2]s"/></primitive><!-- [{"resource":"fence-a","reason":"%[2]s"}] -->`
	for _, password := range []string{"fence", "password", "a&amp;b c"} {
		got := string(m.maskInput(fmt.Appendf(nil, input, password, "forgotten")))
		if want := fmt.Sprintf(input, "***", "***"); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
