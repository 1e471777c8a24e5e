// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package report

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/cib/document"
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

func TestXMLLosesItsSecretsAndNothingElse(t *testing.T) {
	m, err := newMask([]string{"passw.*"}, paths.Tree{Root: t.TempDir()}, nil)
	if err != nil {
		t.Fatal(err)
	}
	const input = `<cib admin_epoch="0" epoch="123" validate-with="pacemaker-3.9">` +
		`<primitive id="fence-a" description="login with %[1]s"><nvpair id="fence-a-password" name="password" value="%[1]s"/>` +
		`<nvpair id="t" name="api_token" value="%[2]s"/><nvpair name="args" value="-p %[1]s"/><nvpair name="secret" value="lrm://"/>` +
		`<nvpair name="target-role" value="Started"/><nvpair name="pwd" value="%[3]s"/></primitive>` +
		`<rsc_order first="a" first-action="start" kind="Mandatory"/></cib>` + "\n" +
		`<!-- quorate-decisions [{"verb":"Start","resource":"fence-a","role":"Started","reason":"%[2]s"}] -->`
	for _, password := range []string{
		"fence", "password", "a&amp;b c", "admin", "first", "primitive", "nvpair", "value", "cib", "123", "pacemaker", "Started",
		"start", "Mandatory", "reason", "verb",
	} {
		got := string(m.maskXML(fmt.Appendf(nil, input, password, "forgotten", "x")))
		if want := fmt.Sprintf(input, "***", "***", "***"); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestChangeLogAndDamagedFilesLoseTheirSecrets(t *testing.T) {
	m, err := newMask([]string{"passw.*"}, paths.Tree{Root: t.TempDir()}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, input := range []string{
		`change 1a 9` + "\n" + `<change operation="modify" path="/cib"><change-list><change-attr name="value" operation="set" value="%[1]s"/>` +
			`</change-list><change-result><nvpair id="p" name="passwd" value="%[1]s"/></change-result></change>` +
			`<change operation="create"><nvpair name="port" value="1"/></change>`,
		`<cib><op password='%[1]s'/><nvpair name="passwd" value="%[1]s`,
	} {
		if got, want := string(m.maskXML(fmt.Appendf(nil, input, "pw"))), fmt.Sprintf(input, "***"); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestLogsKeepNamesThatEqualASecret(t *testing.T) {
	live := document.New("nvpair", "name", "passwd", "value", "admin")
	m, err := newMask([]string{"passw.*"}, paths.Tree{Root: t.TempDir()}, live)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := string(m.maskText([]byte("admin_epoch=0 admin=x -p admin"))), "admin_epoch=0 admin=x -p ***"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
