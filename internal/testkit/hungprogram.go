// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package testkit

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// HungProgram creates a script whose start blocks in the kernel, as it would on a hung file system. A write lease
// holds up every attempt to open the file, until the test ends or for 45 s. The returned function waits for the first
// attempt.
func HungProgram(t *testing.T) (path string, awaitAttempt func()) {
	t.Helper()
	dir := t.TempDir()
	for _, d := range []string{dir, filepath.Dir(dir)} { // The program may run as another user.
		if err := os.Chmod(d, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	path = filepath.Join(dir, "program")
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	if _, err := unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_WRLCK); err != nil {
		t.Skipf("the file system has no leases: %v", err)
	}
	return path, func() {
		t.Helper()
		for range 2000 {
			if kind, _ := unix.FcntlInt(f.Fd(), unix.F_GETLEASE, 0); kind != unix.F_WRLCK {
				return
			}
			time.Sleep(10 * time.Millisecond)
		}
		t.Fatal("nothing has tried to start the program")
	}
}
