// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package atomicfile

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestWriteFileReplacesContentAndMode(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "cib.xml")
	for _, want := range []string{"first", "second, and longer"} {
		if err := WriteFile(path, []byte(want), 0o640); err != nil {
			t.Fatal(err)
		}
		got, err := os.ReadFile(path)
		if err != nil || string(got) != want {
			t.Fatalf("content %q, %v; want %q", got, err, want)
		}
	}
	fi, err := os.Stat(path)
	if err != nil || fi.Mode().Perm() != 0o640 {
		t.Errorf("mode %v, %v; want 0640", fi.Mode(), err)
	}
	entries, _ := os.ReadDir(dir)
	if len(entries) != 1 {
		t.Errorf("%d entries in the directory, want only the file", len(entries))
	}
}

func TestWriteFileLeavesNothingBehindOnError(t *testing.T) {
	dir := t.TempDir()
	target := filepath.Join(dir, "occupied")
	if err := os.MkdirAll(filepath.Join(target, "sub"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := WriteFile(target, []byte("x"), 0o600); err == nil {
		t.Fatal("a directory was replaced by a file")
	}
	if err := WriteUnsynced(target, []byte("x")); err == nil {
		t.Fatal("a directory was replaced by an unsynced file")
	}
	entries, _ := os.ReadDir(dir)
	if len(entries) != 1 {
		t.Errorf("%d entries in the directory, want only the old one", len(entries))
	}
}

func TestOnlyWriteFileKeepsTheOwner(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	self, other := os.Geteuid(), os.Geteuid()
	if self == 0 {
		other = 12345
	}
	for name, c := range map[string]struct {
		write func(string, []byte) error
		owner int
	}{
		"WriteFile":     {func(path string, data []byte) error { return WriteFile(path, data, 0o600) }, other},
		"WritePrivate":  {WritePrivate, self},
		"WriteUnsynced": {WriteUnsynced, self},
	} {
		var st syscall.Stat_t
		err := errors.Join(
			os.WriteFile(path, nil, 0o644), os.Chown(path, other, -1), c.write(path, []byte("new")), syscall.Stat(path, &st))
		if err != nil || int(st.Uid) != c.owner || st.Mode&0o777 != 0o600 || st.Size != 3 {
			t.Errorf("%s: owner %d, mode %o, size %d, error %v; want owner %d", name, st.Uid, st.Mode, st.Size, err, c.owner)
		}
	}
}
