// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibhistory

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/internal/daemon"
)

// newNodeWithHistory creates a node with three logged configuration changes, and returns a function that runs the tool on it.
func newNodeWithHistory(t *testing.T) func(args ...string) (out string, code int) {
	t.Helper()
	paths := daemon.Paths{Root: t.TempDir()}
	store, err := disk.Open(paths.CIBDir(), 0)
	if err != nil {
		t.Fatal(err)
	}
	root := document.Empty("")
	write := func(op cib.Op, data string) *etree.Element {
		out, err := operation.Apply(root, cib.Request{Op: op, Section: "resources", Data: []byte(data)},
			operation.Meta{Node: "node1", Client: "cibadmin", User: "root", Written: "Thu Dec 24 10:00:00 2026"})
		if err != nil {
			t.Fatal(err)
		}
		root = out.Root
		return root
	}
	versions := []*etree.Element{root}
	versions = append(versions,
		write(cib.OpCreate, `<primitive id="web" class="lsb" type="web"/>`),
		write(cib.OpModify, `<primitive id="web" class="lsb" type="web2"/>`),
		write(cib.OpCreate, `<primitive id="db" class="lsb" type="db"><instance_attributes id="i">`+
			`<nvpair id="p" name="passwd" value="hush"/></instance_attributes></primitive>`))
	for _, v := range versions {
		if err := store.Add(v); err != nil {
			t.Fatal(err)
		}
	}
	file := filepath.Join(t.TempDir(), "live.xml")
	if err := os.WriteFile(file, document.Format(root), 0o600); err != nil {
		t.Fatal(err)
	}
	return func(args ...string) (string, int) {
		var out bytes.Buffer
		env := func(name string) string { return map[string]string{"CIB_file": file}[name] }
		code := Run(t.Context(), &cli.IO{Stdout: &out, Stderr: &out, Env: env, Paths: paths, Tool: "cib"}, args)
		return out.String(), code
	}
}

func TestChangeCanBeListedShownAndUndone(t *testing.T) {
	run := newNodeWithHistory(t)
	for _, c := range []struct {
		args string
		code int
		want []string
		not  string
	}{
		{"log", 0, []string{
			"0.4  Thu Dec 24 10:00:00 2026 on node1 by root with cibadmin\n    added primitive db\n0.3  ",
			"    primitive web type=web2 (was web)\n", "added primitive web",
		}, ""},
		{"log --output-as=json", 0, []string{"added primitive db"}, "hush"},
		{"log -n 1", 0, []string{"added primitive db"}, "web"},
		{"log 0.3 --patch", 0, []string{`<change operation="modify"`}, "db"},
		{"log 3 --output-as=json", 0, []string{
			`"kind": "cib-log"`, `"version": "0.3"`, `"epoch": 3`, `"user": "root"`, `"primitive web type=web2 (was web)"`,
		}, "0.3  "},
		{"log --output-as=json --patch", 64, []string{"without --patch"}, "<change"},
		{"undo 3 --output-as=json", 64, []string{"only with the log command"}, "Undid"},
		{"log --output-as=yaml", 64, []string{"use text or json"}, "added"},
		{"show 2", 0, []string{`type="web"/>`}, "db"},
		{"undo --dry-run 3", 0, []string{`@type=web`}, "undone"},
		{"undo 3", 0, []string{"Undid the change that produced version 0.3; the configuration is now version 0.5\n"}, ""},
		{"show 5", 0, []string{`type="web"/>`, "db"}, "web2"},
		{"undo 3", 105, []string{"are missing"}, ""}, // writes to CIB_file do not appear in the node's change log
		{"log 99", 105, []string{"no matching change"}, ""},
		{"show", 64, []string{"needs a version"}, ""},
		{"shwo 3", 64, []string{"unknown command"}, ""},
		{"undo x", 64, []string{`"x" is not a version`}, ""},
	} {
		out, code := run(strings.Fields(c.args)...)
		for _, want := range c.want {
			if !strings.Contains(out, want) {
				t.Errorf("%s does not say %q:\n%s", c.args, want, out)
			}
		}
		if code != c.code || c.not != "" && strings.Contains(out, c.not) {
			t.Errorf("%s: %d, want %d without %q\n%s", c.args, code, c.code, c.not, out)
		}
	}
}
