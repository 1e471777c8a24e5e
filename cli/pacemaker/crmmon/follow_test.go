// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmmon

import (
	"os"
	"path/filepath"
	"testing"
)

func TestWritePIDDoesNotFollowSymlinks(t *testing.T) {
	dir := t.TempDir()
	other, path := filepath.Join(dir, "other"), filepath.Join(dir, "mon.pid")
	if err := os.WriteFile(other, []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(other, path); err != nil {
		t.Fatal(err)
	}
	// Write the PID file twice. The first write must replace the symbolic link, and the second must replace the
	// regular file that the first write created.
	for _, want := range []string{"17\n", "18\n"} {
		if err := writePID(path, 17+int(want[1]-'7')); err != nil {
			t.Fatal(err)
		}
		if b, err := os.ReadFile(path); string(b) != want {
			t.Errorf("%q, %v", b, err)
		}
	}
	if b, err := os.ReadFile(other); string(b) != "mine" {
		t.Errorf("the other file has %q, %v", b, err)
	}
	if err := writePID(os.DevNull, 1); err != nil {
		t.Error(err)
	}
	if st, err := os.Stat(os.DevNull); err != nil || st.Mode()&os.ModeDevice == 0 {
		t.Errorf("the device is gone: %v", err)
	}
}
