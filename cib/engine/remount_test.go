// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
)

// Another file system appears at the CIB directory while cibd runs, as after a late mount. It has an older CIB, or is
// empty in the control. cibd must store its document there within 10 s, and an acknowledged write must be on that disk.
func TestRemountedDirectoryWithAnOlderCIBIsRewritten(t *testing.T) {
	for name, hasOlderCIB := range map[string]bool{"control": false, "older CIB": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				must := func(err error) {
					t.Helper()
					if err != nil {
						t.Fatal(err)
					}
				}
				dir := filepath.Join(t.TempDir(), "cib")
				mounted := dir + ".mounted"
				must(os.Mkdir(mounted, 0o750))
				for _, id := range []string{"first", "second"} {
					e := openLoneNode(t, dir, t.TempDir())
					must(errors.Join(create(t.Context(), e, id), e.Close()))
					if id == "first" && hasOlderCIB {
						must(os.CopyFS(mounted, os.DirFS(dir)))
					}
				}
				e := openLoneNode(t, dir, t.TempDir())
				settle()
				must(errors.Join(os.Rename(dir, dir+".hidden"), os.Rename(mounted, dir)))
				settle()
				wantOnDisk := func(id string) {
					t.Helper()
					root, err := disk.ReadLatest(dir)
					must(err)
					if document.ByID(root, "", id) == nil {
						t.Errorf("the acknowledged resource %q would not survive a power failure", id)
					}
				}
				wantOnDisk("second")
				must(create(t.Context(), e, "third"))
				wantOnDisk("third")
			})
		})
	}
}

// An older cib.xml is put back while cibd runs: by "mv", or by "cp", which keeps the inode.
func TestOverwrittenCIBFileIsRewritten(t *testing.T) {
	for _, how := range []string{"mv", "cp"} {
		t.Run(how, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				must := func(err error) {
					t.Helper()
					if err != nil {
						t.Fatal(err)
					}
				}
				dir := filepath.Join(t.TempDir(), "cib")
				file := filepath.Join(dir, "cib.xml")
				e := openLoneNode(t, dir, t.TempDir())
				must(errors.Join(create(t.Context(), e, "first"), e.Close()))
				old, err := os.ReadFile(file)
				must(err)
				e = openLoneNode(t, dir, t.TempDir())
				must(create(t.Context(), e, "second"))
				settle()
				if how == "mv" {
					must(errors.Join(os.WriteFile(file+".old", old, 0o600), os.Rename(file+".old", file)))
				} else {
					must(os.WriteFile(file, old, 0o600))
				}
				settle()
				must(create(t.Context(), e, "third"))
				root, err := disk.ReadLatest(dir)
				must(err)
				for _, id := range []string{"second", "third"} {
					if document.ByID(root, "", id) == nil {
						t.Errorf("the acknowledged resource %q would not survive a power failure", id)
					}
				}
			})
		})
	}
}

// settle lets the simulated clock advance by a minute, and waits until the periodic check of the disk is not running.
func settle() {
	time.Sleep(time.Minute)
	synctest.Wait()
}
