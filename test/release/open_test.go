// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package release

import (
	"bytes"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/messaging/engine"
)

// changeLog is the first file of the CIB's change log.
const changeLog = "changes-1.log"

// eachRelease runs a test on a copy of each release's state.
func eachRelease(t *testing.T, test func(t *testing.T, dir string)) {
	t.Helper()
	for _, commit := range All() {
		from := filepath.Join("testdata", commit)
		t.Run(commit, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.CopyFS(dir, os.DirFS(from)); err != nil {
				t.Fatal(err)
			}
			test(t, dir)
		})
	}
}

// hasLogs reports whether the release under test has a CIB change log and an executor journal in
// testdata. That is true of every release except the first.
func hasLogs(t *testing.T) bool { return path.Base(t.Name()) != First }

func TestEveryTestdataDirectoryBelongsToKnownRelease(t *testing.T) {
	entries, err := os.ReadDir("testdata")
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if !slices.Contains(All(), e.Name()) {
			t.Errorf("testdata/%s is not tested: add the release to All", e.Name())
		}
	}
}

func read(t *testing.T, dir, name string) []byte {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func TestCIBOfEachReleaseCanBeRead(t *testing.T) {
	eachRelease(t, func(t *testing.T, dir string) {
		want, err := document.Parse(read(t, dir, "said/configuration.xml"))
		if err != nil {
			t.Fatal(err)
		}
		open := func() []disk.Note {
			t.Helper()
			s, err := disk.Open(dir, 0)
			if err != nil {
				t.Fatal(err)
			}
			root, notes := s.Load()
			if root == nil {
				t.Fatalf("no CIB was loaded: %v", notes)
			}
			// Skip the comparison if the store fell back to a backup of the CIB and the
			// release has no change log. A backup can be outdated, and only replaying the
			// change log would bring it up to date.
			complete := len(notes) == 0 || hasLogs(t)
			if got := document.Child(root, "configuration"); complete && !document.Equal(got, want) {
				t.Errorf("loaded configuration:\n%s\nwant the one that the release reported:\n%s", document.Format(got), document.Format(want))
			}
			return notes
		}
		if notes := open(); len(notes) > 0 {
			t.Errorf("loading the CIB produced warnings: %v", notes)
		}
		// If cib.xml is lost, the store must load the backup of the CIB instead.
		if err := os.Remove(filepath.Join(dir, "cib.xml")); err != nil {
			t.Fatal(err)
		}
		if notes := open(); len(notes) != 2 || notes[1].Text != "using a backup of the CIB file" {
			t.Errorf("warnings after loading without cib.xml: %v, want two, of which the second names the backup", notes)
		}
	})
}

// This test checks that each release's change log has changes that are missing from the stored cib.xml. Otherwise
// TestCIBOfEachReleaseCanBeRead would not exercise the change log.
func TestReleaseFixturesExerciseTheChangeLog(t *testing.T) {
	eachRelease(t, func(t *testing.T, dir string) {
		if !hasLogs(t) {
			return
		}
		said, err := document.Parse(read(t, dir, "said/configuration.xml"))
		if err != nil {
			t.Fatal(err)
		}
		stored, err := disk.Read(filepath.Join(dir, "cib.xml"))
		if err != nil {
			t.Fatal(err)
		}
		if document.Equal(document.Child(stored, "configuration"), said) {
			t.Error("cib.xml already has every change")
		}
		records := 0
		for _, err := range disk.Changes(dir) {
			if err != nil {
				t.Fatal(err)
			}
			records++
		}
		if want := bytes.Count(read(t, dir, changeLog), []byte("</change>\n")); records != want || want == 0 {
			t.Errorf("read %d changes, want %d", records, want)
		}
	})
}

var ringID = regexp.MustCompile(`Ring ID: +1\.([0-9a-f]+)\n`)

// A ring number must never be reused, even across an upgrade.
func TestRingNumberIsNotReusedAfterUpgrade(t *testing.T) {
	eachRelease(t, func(t *testing.T, dir string) {
		m := ringID.FindSubmatch(read(t, dir, "said/quorum"))
		if m == nil {
			t.Fatal("the stored output of corosync-quorumtool has no ring ID")
		}
		used, err := strconv.ParseUint(string(m[1]), 16, 64)
		if err != nil {
			t.Fatal(err)
		}
		lost := func() time.Time {
			t.Error("the ring number file was treated as missing")
			return time.Time{}
		}
		if got, err := engine.NewRingFile(dir, 1, lost).Load(); err != nil || got < used {
			t.Errorf("Load() = %x, %v; want at least %x", got, err, used)
		}
	})
}
