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

// This test checks that cibd rewrites its CIB if another file system is mounted on the CIB directory while cibd is
// running. The new file system holds an older CIB; in the control case, it is empty. In both cases, cibd must
// store its current document on the new file system, and a write that cibd acknowledges afterward must be stored
// there too.
func TestCIBIsStoredAgainAfterDirectoryIsRemounted(t *testing.T) {
	for name, hasOlderCIB := range map[string]bool{"control": false, "older CIB": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := filepath.Join(t.TempDir(), "cib")
				mounted := dir + ".mounted"
				requireNoError(t, os.Mkdir(mounted, 0o750))
				for _, id := range []string{"first", "second"} {
					e := openLoneNode(t, dir, t.TempDir())
					requireNoError(t, errors.Join(create(t.Context(), e, id), e.Close()))
					if id == "first" && hasOlderCIB {
						requireNoError(t, os.CopyFS(mounted, os.DirFS(dir)))
					}
				}
				e := openLoneNode(t, dir, t.TempDir())
				settle()
				requireNoError(t, errors.Join(os.Rename(dir, dir+".hidden"), os.Rename(mounted, dir)))
				settle()
				wantOnDisk(t, dir, "second")
				requireNoError(t, create(t.Context(), e, "third"))
				wantOnDisk(t, dir, "third")
			})
		})
	}
}

// This test checks that a running cibd rewrites cib.xml after someone has replaced the file with an older copy.
// One subtest renames the copy to cib.xml, as "mv" does. The other subtest overwrites cib.xml in place, as "cp"
// does, which keeps the inode.
func TestDaemonRestoresOverwrittenCIBFile(t *testing.T) {
	for _, how := range []string{"mv", "cp"} {
		t.Run(how, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := filepath.Join(t.TempDir(), "cib")
				file := filepath.Join(dir, "cib.xml")
				e := openLoneNode(t, dir, t.TempDir())
				requireNoError(t, errors.Join(create(t.Context(), e, "first"), e.Close()))
				old, err := os.ReadFile(file)
				requireNoError(t, err)
				e = openLoneNode(t, dir, t.TempDir())
				requireNoError(t, create(t.Context(), e, "second"))
				settle()
				if how == "mv" {
					requireNoError(t, errors.Join(os.WriteFile(file+".old", old, 0o600), os.Rename(file+".old", file)))
				} else {
					requireNoError(t, os.WriteFile(file, old, 0o600))
				}
				settle()
				requireNoError(t, create(t.Context(), e, "third"))
				wantOnDisk(t, dir, "second")
				wantOnDisk(t, dir, "third")
			})
		})
	}
}

// settle advances the simulated clock by a minute, and then waits for any periodic disk check that is in progress
// to finish.
func settle() {
	time.Sleep(time.Minute)
	synctest.Wait()
}

// wantOnDisk checks that a new daemon would load the resource with the given ID from a directory.
func wantOnDisk(t *testing.T, dir, id string) {
	t.Helper()
	root, err := disk.ReadLatest(dir)
	requireNoError(t, err)
	if document.ByID(root, "", id) == nil {
		t.Errorf("the acknowledged resource %q would not survive a power failure", id)
	}
}

func requireNoError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
