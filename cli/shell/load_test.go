// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"encoding/json/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// call runs a new shell with the given standard input, and returns its exit code and its standard output.
func (d *fixture) call(input string, args ...string) (code int, stdout string) {
	var out strings.Builder
	other := ioForTool(d.io, "crm")
	other.Stdin, other.Stdout = strings.NewReader(input), &out
	return run(d.t.Context(), other, Options{Find: d.sh.find}, args), out.String()
}

func TestLoadDryRunReportsChangeByExitCodeAndWritesNothing(t *testing.T) {
	const object = "primitive a ocf:test:svc port=1 password="
	d := running(t, object+"hunter2\nprimitive b ocf:test:svc port=2")
	before, err := os.ReadFile(d.io.Env("CIB_file"))
	d.must(err)
	for _, c := range []struct {
		method, text string
		code         int
		says         string
	}{
		{"update", object + "hunter2", 0, "nothing to change"},
		{"update", object + "******", 0, "nothing to change"},
		{"update", object + "hunter3", 3, "(new value for password)"},
		{"update", object + "hunter3", 3, "Restart"},
		{"update", "location l a -inf: alpha\nlocation m a -inf: beta", 3, "will run nowhere: a"},
		{"push", object + "hunter2\nproperty stonith-enabled=false", 3, "- primitive b"},
		{"update", "primitive c ocf:test:svc port=3 prot=3", 1, ""},
		{"update", "primitive c ocf:test:svc port=“3”", 1, ""},
	} {
		code, out := d.call(c.text, "configure", "load", "--dry-run", c.method, "-")
		if code != c.code || !strings.Contains(out, c.says) || strings.Contains(out, "hunter") {
			t.Errorf("%q: exit code %d, want %d and %q in\n%s", c.text, code, c.code, c.says, out)
		}
		var got struct {
			Data commitJSON `json:"data"`
		}
		code, out = d.call(c.text, "configure", "load", c.method, "-", "--dry-run", "--json")
		err := json.Unmarshal([]byte(out), &got)
		if err != nil || code != c.code || (got.Data.Error != "") != (code == 1) || code != 1 && got.Data.Changed != (code == 3) {
			t.Errorf("%q: exit code %d, %v\n%s", c.text, code, err, out)
		}
	}
	file := filepath.Join(t.TempDir(), "objects")
	d.must(writeFile(file, "primitive c ocf:test:svc port=3"))
	for line, want := range map[string]int{"--dry-run": 0, "--dryrun": 1, "--json": 1} {
		if code, _ := d.call("configure\nload " + line + " update " + file); code != want {
			t.Errorf("a script with load %s exits with %d, want %d", line, code, want)
		}
	}
	if after, err := os.ReadFile(d.io.Env("CIB_file")); err != nil || string(after) != string(before) {
		t.Errorf("the CIB was written: %v\n%s", err, after)
	}
}

func TestShowJSONListsObjectsWithoutSecrets(t *testing.T) {
	d := running(t, "primitive a ocf:test:svc port=1 password=hunter2\ngroup g a")
	code, out := d.call("", "configure", "show", "--json", "a", "g")
	var got struct {
		Data configurationJSON `json:"data"`
	}
	d.must(json.Unmarshal([]byte(out), &got))
	list := got.Data.Objects
	if code != 0 || len(list) != 2 || strings.Contains(out, "hunter") || list[0].Parent != "g" || list[1].Members[0] != "a" ||
		list[0].Element.Children[0].Children[0].Attributes["value"] != "1" {
		t.Errorf("exit code %d\n%s", code, out)
	}
}

func TestFailedCommandInScriptFileIsNamedByLine(t *testing.T) {
	d := newFixture(t)
	file := filepath.Join(t.TempDir(), "script")
	d.must(writeFile(file, "configure\n\ngroup g nowhere\nshow\n"))
	if code, _ := d.call("", "-f", file); code != 1 || strings.Count(d.out.String(), "the command in line") != 1 ||
		!strings.Contains(d.out.String(), "line 3 of "+file) {
		t.Errorf("exit code %d\n%s", code, &d.out)
	}
}
