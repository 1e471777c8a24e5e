// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func wantContent(t *testing.T, path, want string) {
	t.Helper()
	if got, err := os.ReadFile(path); string(got) != want {
		t.Errorf("%s holds %q (%v), want %q", path, got, err, want)
	}
}

func TestOverwriteTouchesNoOtherFile(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "cib.xml")
	if err := errors.Join(os.WriteFile(path, []byte("a longer one"), 0o600), os.WriteFile(path+".new", []byte("a draft"), 0o600)); err != nil {
		t.Fatal(err)
	}
	if err := Overwrite(path, []byte("short")); err != nil {
		t.Fatal(err)
	}
	wantContent(t, path, "short")
	wantContent(t, path+".new", "a draft")
	if left, err := os.ReadDir(dir); len(left) != 2 {
		t.Errorf("the directory has %v (%v), want the two files", left, err)
	}
}

// The test needs a directory that is not writable. It uses /proc/self/fd, where not even
// root can create a file.
func TestOverwriteWorksInReadOnlyDirectory(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "cib.xml"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if err := Overwrite(fmt.Sprintf("/proc/self/fd/%d", f.Fd()), []byte("next")); err != nil {
		t.Fatal(err)
	}
	wantContent(t, f.Name(), "next")
}
