// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package archive

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// This test checks that Save returns even if the disk hangs. To simulate the hang, the test
// replaces the file that holds the next sequence number with a named pipe. Reading the pipe
// blocks until the test writes to it.
func TestSaveDoesNotBlockWhenDiskHangs(t *testing.T) {
	a := open(t, t.TempDir())
	defer a.Close()
	pipe := a.lastFile(Warn)
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	for epoch := range 2 {
		if path := a.Save(Item{Series: Warn, Most: 9, CIB: cib(epoch)}); path != "" {
			t.Errorf("input %d went to %s, although the next number is unknown", epoch, path)
		}
	}
	if err := os.WriteFile(pipe, []byte("4\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	// The first Save returned early, but its background work continued when the disk
	// responded. That work took sequence number 4, so the next input gets number 5.
	if got := filepath.Base(a.Save(Item{Series: Warn, Most: 9, CIB: cib(2)})); got != "pe-warn-5.bz2" {
		t.Errorf("after the hang, an input went to %s, want pe-warn-5.bz2", got)
	}
}
