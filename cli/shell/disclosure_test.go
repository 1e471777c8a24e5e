// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"strings"
	"testing"
)

func TestCommandsPrintNoSecret(t *testing.T) {
	for _, line := range []string{
		"resource show g",
		"resource param a set password hush5",
		"resource param a delete password",
		"node attribute beta set api_token x",
		"node attribute beta delete api_token",
		"status -A",
		"configure cibstatus show",
		"configure password=hush5",
	} {
		d := running(t, `node alpha attributes api_token=hush0
node beta attributes api_token=hush1 attributes api_token=hush2
primitive a ocf:test:svc password=hush3
primitive b ocf:test:svc password=hush4
group g a b
`)
		d.runSecondShell("", "node", "status-attr", "alpha", "set", "api_key", "hush6")
		d.out.Reset()
		d.runSecondShell("", strings.Fields(line)...)
		if out := d.out.String(); strings.Contains(out, "hush") || !strings.Contains(out, "******") {
			t.Errorf("%s: want masked secrets, got:\n%s", line, out)
		}
	}
}

func TestFileWithoutObjectsDeletesNothing(t *testing.T) {
	for _, method := range []string{"replace", "push", "xml replace", "xml push"} {
		texts := []string{"", "\n# the template failed\n"}
		if strings.HasPrefix(method, "xml") {
			texts = []string{"<cib><configuration><resources/></configuration></cib>"}
		}
		for _, text := range texts {
			d := running(t, "primitive a ocf:test:svc\n")
			d.sh.force = true
			want := d.stored()
			d.load(method, text)
			if got := d.stored(); got != want || !strings.Contains(d.out.String(), "defines no objects") {
				t.Errorf("load %s of %q gave\n%s%s", method, text, got, &d.out)
			}
		}
	}
}

func TestDifferenceOfAShadowCopyHasNoSecret(t *testing.T) {
	d := running(t, "primitive a ocf:test:svc password=hush1 port=1\n")
	d.runSecondShell(`cib new copy
configure set a.password hush2
configure set a.port 22
configure primitive b ocf:test:svc password=hush3
configure commit force
cib diff
`, "-F", "-f", "-")
	if out := d.out.String(); strings.Contains(out, "hush") || !strings.Contains(out, "@value=******") || !strings.Contains(out, "@value=22") {
		t.Errorf("want only the secrets masked, got:\n%s", out)
	}
}
