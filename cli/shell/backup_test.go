// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"path/filepath"
	"strings"
	"testing"
)

func (d *fixture) load(method, text string) {
	file := filepath.Join(d.t.TempDir(), "backup")
	d.must(writeFile(file, text))
	d.configure("load " + method + " " + file)
}

const withSecrets = `node alpha attributes password=n
primitive a ocf:test:svc params rule #uname eq alpha password=one params rule #uname eq beta password=two
primitive b ocf:test:svc params port=1 password=three params port=2 password=four op monitor interval=5 password=five
primitive c ocf:test:svc params password=six
xml <group id="g" description="x&#10;y"><member id="c"/></group>
rsc_defaults password=seven
alert mail /bin/true attributes password=eight to { root attributes password=nine }
`

func TestLoadingMaskedConfigurationKeepsSecrets(t *testing.T) {
	for _, format := range []string{"", "xml "} {
		for _, method := range []string{"update", "push", "replace"} {
			d := running(t, withSecrets)
			d.sh.force = true
			want := d.stored()
			d.configure("show " + format)
			d.load(format+method, d.out.String())
			if got := d.stored(); d.sh.failed || got != want {
				t.Errorf("load %s%s gave\n%s%s", format, method, got, &d.out)
			}
		}
	}
}

func TestMaskedSecretIsRestoredOnlyFromMatchingSetting(t *testing.T) {
	const a, b = "primitive a ocf:test:svc ", "primitive b ocf:test:svc "
	for _, c := range []struct{ file, command, want string }{ // the input is refused if want is ""
		{file: a + "params rule #uname eq beta password=****** port=9", want: "eq beta password=two port=9"},
		{file: a + "params rule #uname eq gamma password=******"},
		{file: a + "meta password=******"},
		{file: b + "params port=2 password=******"},
		{file: b + "params port=2 password=****** params port=1 password=******"},
		{file: "primitive new ocf:test:svc password=******"},
		{command: "primitive new ocf:test:svc password=******"},
		{command: "rsc_defaults password=****** priority=1", want: "password=seven priority=1"},
		{command: "set c.password ******", want: "password=six"},
		{command: "filter 'sed s/six/******/'", want: "password=six"},
	} {
		d := running(t, withSecrets)
		d.sh.force = true
		if c.file != "" {
			d.load("update", c.file)
		} else {
			d.configure(c.command)
		}
		if got := d.stored(); d.sh.failed != (c.want == "") || !strings.Contains(got, c.want) || strings.Contains(got, "***") {
			t.Errorf("%+v gave\n%s%s", c, got, &d.out)
		}
	}
}

func TestLoadPreservesTheOrderOfOptionSets(t *testing.T) {
	const x, y, z = "rsc_defaults x: priority=1\n", "rsc_defaults y: priority=2\n", "rsc_defaults z: priority=3\n"
	for _, c := range []struct{ method, file, want, says string }{
		{"update", z + y + x, z + y + x, "changed: z x"},
		{"push", z + y + x, z + y + x, "changed: z x"},
		{"replace", z + y + x, z + y + x, " z x"},
		{"push", z + x, z + x, "changed:"},
		{"update", y + x, y + x + z, "changed: y x"},
		{"update", z + x, x + y + z, "were not reordered"},
		{"update", z + x + y + z, x + y + z, "nothing to change"},
	} {
		d := running(t, x+y+z)
		d.load(c.method, c.file+"property stonith-enabled=false\n")
		if got := d.stored(); !strings.Contains(got, c.want) || !strings.Contains(d.out.String(), c.says) {
			t.Errorf("%+v gave\n%s%s", c, got, &d.out)
		}
	}
	d := running(t, x+y+z)
	d.configure("filter tac type:rsc_defaults")
	if got := d.stored(); !strings.Contains(got, z+y+x) {
		t.Errorf("the edit gave\n%s", got)
	}
}

func TestSetCommandWarnsAboutOverriddenValue(t *testing.T) {
	d := running(t, "rsc_defaults x: priority=1\nrsc_defaults y: priority=2\n")
	d.configure("set x.priority 3")
	if !strings.Contains(d.out.String(), "the set y takes precedence") {
		t.Errorf("set printed only\n%s", &d.out)
	}
}
