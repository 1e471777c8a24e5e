// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"fmt"
	"os"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/cib/document"
)

// enforceFileModes makes file permissions apply to the calling goroutine even if the test runs
// as root. It locks the goroutine to its thread and drops the thread's capabilities. The
// thread is never unlocked, so Go terminates it when the goroutine ends, and no other test is
// affected.
func enforceFileModes(t *testing.T) {
	t.Helper()
	runtime.LockOSThread()
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var none [2]unix.CapUserData
	if err := unix.Capset(&header, &none[0]); err != nil {
		t.Fatal("cannot drop capabilities:", err)
	}
}

// This test checks that Load reports a problem if it cannot list the files of the change log.
// In that case, the loaded document lacks the logged changes. If Load did not report the
// problem, the engine would still count this node toward a majority of up-to-date replicas.
func TestLoadReportsFailureToListChangeLogFiles(t *testing.T) {
	for name, mode := range map[string]os.FileMode{"control": 0o700, "the directory cannot be listed": 0o300} {
		t.Run(name, func(t *testing.T) {
			enforceFileModes(t)
			dir := t.TempDir()
			s, err := Open(dir, 0)
			if err != nil {
				t.Fatal(err)
			}
			for epoch := 1; epoch <= 2; epoch++ { // The second version is only in the change log.
				root, err := document.Parse(fmt.Appendf(nil, `<cib admin_epoch="0" epoch="%d" num_updates="0"><configuration/><status/></cib>`, epoch))
				if err == nil {
					err = s.Add(root)
				}
				if err != nil {
					t.Fatal(err)
				}
			}
			if err := os.Chmod(dir, mode); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = os.Chmod(dir, 0o700) })
			if s, err = Open(dir, 0); err != nil {
				t.Fatal(err)
			}
			root, notes := s.Load()
			if epoch := document.Get(root, "epoch"); epoch != "2" && len(notes) == 0 {
				t.Errorf("Load returned epoch %s instead of 2, and reported no problem", epoch)
			}
		})
	}
}
