// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package release

import (
	"bytes"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/quorate/backup"
	"github.com/quorate/quorate/internal/paths"
)

const (
	backupFile = "backup.tar.gz"
	// unconfirmedProperty is the cluster property that the unconfirmed commit in a release's CIB has set.
	unconfirmedProperty = "cluster-delay"
)

// hasBackup reports whether the release under test has a backup and an unconfirmed commit in testdata.
func hasBackup(t *testing.T) bool { return hasLogs(t) && path.Base(t.Name()) != second }

func TestBackupOfEachReleaseRestoresAnEmptyNode(t *testing.T) {
	eachRelease(t, func(t *testing.T, dir string) {
		if !hasBackup(t) {
			return
		}
		root := t.TempDir()
		var out bytes.Buffer
		stdio := &cli.IO{
			Stdin:  strings.NewReader(""),
			Stdout: &out,
			Stderr: &out,
			Paths:  paths.Tree{Root: root},
			Env:    func(string) string { return "" },
		}
		tools := backup.Tools()
		restore := tools[slices.IndexFunc(tools, func(tool cli.Tool) bool { return tool.Name == "restore" })]
		if code := restore.Run(t.Context(), stdio, []string{"--yes", filepath.Join(dir, backupFile)}); code != 0 {
			t.Fatalf("restore exited with %d:\n%s", code, &out)
		}
		for name, want := range map[string]string{"corosync.conf": conf, "authkey": ringKey} {
			if got := string(read(t, root, "etc/corosync/"+name)); got != want {
				t.Errorf("restored %s:\n%s\nwant:\n%s", name, got, want)
			}
		}
		want, err := document.Parse(read(t, dir, "said/backed-up.xml"))
		if err != nil {
			t.Fatal(err)
		}
		restored, err := disk.ReadLatest(filepath.Join(root, cibDir))
		if err != nil {
			t.Fatal(err)
		}
		if got := document.Child(restored, "configuration"); !document.Equal(got, want) {
			t.Errorf("restored configuration:\n%s\nwant the one that the release saved:\n%s", document.Format(got), document.Format(want))
		}
	})
}
