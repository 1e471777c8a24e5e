// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibhistory

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/internal/daemon"
)

func withResource(id string, epoch uint64) *etree.Element {
	root := document.Empty("")
	document.SetVersions(root, 0, epoch, 0)
	document.Add(document.Section(root, "resources"), "primitive", "id", id, "class", "lsb", "type", "x")
	return root
}

// Discarded configurations can be listed, restored and dismissed.
func TestDiscardedConfigurationsCanBeListedRestoredAndDismissed(t *testing.T) {
	paths := daemon.Paths{Root: t.TempDir()}
	store, err := disk.Open(paths.CIBDir(), 0)
	if err != nil {
		t.Fatal(err)
	}
	var last disk.Discarded
	for _, root := range []*etree.Element{withResource("web", 5), withResource("mail", 7), withResource("damaged", 8)} {
		last, err = store.Discard(root)
		if err != nil {
			t.Fatal(err)
		}
	}
	live := filepath.Join(t.TempDir(), "live.xml")
	for path, data := range map[string][]byte{last.Path: []byte("<cib"), live: document.Format(withResource("db", 9))} {
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	env := func(name string) string { return map[string]string{"CIB_file": live}[name] }
	const allOpen = `^1  version 0\.5  .*  open\n2  version 0\.7  .*  open\n3  version 0\.8  .*  open\n$`
	for _, step := range []struct {
		args     string
		code     int
		output   string // a regular expression
		resource string // the only resource in the cluster after the step
	}{
		{"discarded", 0, allOpen, "db"},
		{"discarded 2", 0, `<primitive id="mail"`, "db"},
		{"restore --dry-run 1", 0, `<primitive id="web"`, "db"},
		{"dismiss --dry-run 2", 0, `^$`, "db"},
		{"restore", 64, `restore needs a number`, "db"},
		{"dismiss", 64, `dismiss needs a number`, "db"},
		{"restore 4", 105, `no discarded configuration "4"`, "db"},
		{"restore 3", 1, `damaged CIB file`, "db"},
		{"discarded", 0, allOpen, "db"},
		{"dismiss 2", 0, `^$`, "db"},
		{"dismiss 2", 0, `^$`, "db"},
		{"restore 1", 0, `^The configuration is restored as version 0\.10\n$`, "web"},
		{"discarded", 0, `^1 .*  closed\n2 .*  closed\n3 .*  open\n$`, "web"},
		{"restore 2", 0, `restored as version 0\.11`, "mail"},
		{"dismiss 3", 0, `^$`, "mail"},
	} {
		var out bytes.Buffer
		io := &cli.IO{Stdout: &out, Stderr: &out, Env: env, Paths: paths, Tool: "cib"}
		code := Run(t.Context(), io, strings.Fields(step.args))
		if code != step.code || !regexp.MustCompile(step.output).Match(out.Bytes()) {
			t.Errorf("%s: exit %d with %q, want %d with %q", step.args, code, &out, step.code, step.output)
		}
		root, err := disk.Read(live)
		if err != nil {
			t.Fatal(err)
		}
		resources := document.Section(root, "resources").ChildElements()
		if len(resources) != 1 || document.ID(resources[0]) != step.resource {
			t.Fatalf("after %s the cluster has %s, want %s", step.args, document.Compact(root), step.resource)
		}
	}
}
