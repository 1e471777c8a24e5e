// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

// This test checks that a node derives a new ring number from the clock if the saved number is lost. If the node
// counted from zero again, its new ring could get the same ID as the ring of the other nodes. Neither side would then
// notice that the rings differ.
func TestMissingRingNumberIsDerivedFromClock(t *testing.T) {
	at := time.Unix(1_800_000_000, 0)
	calendar := uint64(at.Unix()) << 8
	for _, c := range []struct {
		name string
		file []byte // nil if the file does not exist
		want uint64
	}{
		{"no file", nil, calendar},
		{"an empty file", []byte{}, calendar},
		{"a file that was cut", []byte{1, 2, 3}, calendar},
		{"a number that no cluster reaches", []byte{0, 0, 0, 0, 0, 0, 0, 0x7f}, calendar},
		{"a number", []byte{9, 1, 0, 0, 0, 0, 0, 0}, 0x109},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "state")
			if c.file != nil {
				if err := os.Mkdir(dir, 0o755); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(filepath.Join(dir, "ringid_7"), c.file, 0o600); err != nil {
					t.Fatal(err)
				}
			}
			f := NewRingFile(dir, 7, func() time.Time { return at })
			if got, err := f.Load(); err != nil || got != c.want {
				t.Fatalf("got %x, %v; want %x", got, err, c.want)
			}
			if err := f.Save(c.want + 4); err != nil {
				t.Fatal(err)
			}
			if got, err := f.Load(); err != nil || got != c.want+4 {
				t.Errorf("after a write %x, %v", got, err)
			}
		})
	}
}

func TestRingFileRecreatesDeletedDirectory(t *testing.T) {
	f := NewRingFile(filepath.Join(t.TempDir(), "gone"), 7, time.Now)
	if err := f.Save(12); err != nil {
		t.Fatal(err)
	}
	if got, err := f.Load(); got != 12 || err != nil {
		t.Errorf("Load() = %d, %v, want 12", got, err)
	}
}

// This test checks that saving a ring number overwrites the existing file in place, so that saving works on a full
// disk. A node saves a new number whenever another node starts. If the save failed, the node with the full disk
// would leave the ring and be fenced.
func TestRingFileIsOverwrittenInPlace(t *testing.T) {
	f := NewRingFile(t.TempDir(), 7, time.Now)
	save := func(seq uint64) os.FileInfo {
		t.Helper()
		if err := f.Save(seq); err != nil {
			t.Fatal(err)
		}
		if got, err := f.Load(); got != seq || err != nil {
			t.Errorf("Load() = %d, %v, want %d", got, err, seq)
		}
		info, err := os.Stat(f.path)
		if err != nil {
			t.Fatal(err)
		}
		return info
	}
	if first, second := save(12), save(1<<20); !os.SameFile(first, second) {
		t.Error("the file was replaced, which needs free space")
	}
}
