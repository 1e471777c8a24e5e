// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"bytes"
	"os"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

func TestSnapshotIsReplacedOnFullFileSystem(t *testing.T) {
	dir := t.TempDir()
	runtime.LockOSThread() // The thread ends with the test, and so does its mount namespace.
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		t.Skip("cannot create a mount namespace:", err)
	}
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		t.Skip("cannot make the mounts private:", err)
	}
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size=256k"); err != nil {
		t.Skip("cannot mount a file system:", err)
	}
	defer func() { _ = unix.Unmount(dir, unix.MNT_DETACH) }()
	var f snapshotFile
	f.open(dir)
	for _, body := range []string{"first", "second", "third"} {
		if err := f.write([]byte(body)); err != nil {
			t.Errorf("write the %s snapshot: %v", body, err)
		}
		if got, _ := f.open(dir); !bytes.Equal(got, []byte(body)) {
			t.Errorf("the snapshot is %q, want %q", got, body)
		}
		if os.WriteFile(dir+"/filler", make([]byte, 1<<20), 0o600) == nil {
			t.Fatal("the file system is not full")
		}
	}
}
