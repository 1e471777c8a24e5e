// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/beevik/etree"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
)

// growingVersions returns versions 1 to n of a document. Each version adds one resource and shares
// its unchanged elements with the previous version.
func growingVersions(n int) []*etree.Element {
	list := []*etree.Element{doc(1)}
	for i := 1; i < n; i++ {
		d := document.NewDraft(list[i-1])
		document.SetVersions(d.Root(), 0, uint64(i+1), 0)
		resources := document.Trail{d.Root()}.Search(func(e *etree.Element) bool { return e.Tag == "resources" })
		document.Append(d.Edit(resources), document.New("primitive", "id", "r"+strconv.Itoa(i), "class", "lsb", "type", "a\nb"))
		list = append(list, d.Root())
	}
	return list
}

func add(t *testing.T, s *Store, versions ...*etree.Element) {
	t.Helper()
	if err := s.Add(versions...); err != nil {
		t.Fatal(err)
	}
}

// checkLoads checks that a new process would load the expected document from dir.
func checkLoads(t *testing.T, dir string, want *etree.Element) {
	t.Helper()
	root, notes := open(t, dir).Load()
	if len(notes) > 0 {
		t.Errorf("%v", notes)
	}
	if root == nil || !document.Equal(root, withoutStatus(want)) {
		t.Errorf("epoch %d is there, want\n%s", epoch(t, root), document.Format(want))
	}
}

func copyDir(t *testing.T, dir string) string {
	t.Helper()
	to := t.TempDir()
	if err := os.CopyFS(to, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	return to
}

func TestLoadReplaysLoggedChanges(t *testing.T) {
	s, v := open(t, t.TempDir()), growingVersions(9)
	add(t, s, v[0])
	for _, root := range v[1:5] {
		add(t, s, root)
		checkLoads(t, copyDir(t, s.dir), root)
	}
	add(t, s, v[5:7]...) // several versions share one sync
	if root, err := Read(s.path()); err != nil || epoch(t, root) != 1 || s.Ahead() == 0 {
		t.Errorf("cib.xml was written for each change: epoch %d, %v", epoch(t, root), err)
	}
	checkLoads(t, copyDir(t, s.dir), v[6])
	if err := s.Settle(); err != nil || s.Ahead() != 0 {
		t.Errorf("%v, %d bytes are missing", err, s.Ahead())
	}
	if root, err := Read(s.path()); err != nil || !document.Equal(root, withoutStatus(v[6])) {
		t.Errorf("cib.xml is not up to date: %v", err)
	}
	checkLoads(t, copyDir(t, s.dir), v[6])
	add(t, s, v[7])

	// A newly opened store must load the latest version and be able to add to it.
	next := open(t, s.dir)
	if root, _ := next.Load(); !document.Equal(root, withoutStatus(v[7])) || next.Ahead() == 0 {
		t.Errorf("epoch %d, %d bytes are missing in cib.xml", epoch(t, root), next.Ahead())
	}
	add(t, next, v[8])
	checkLoads(t, s.dir, v[8])
}

// This test checks that Load ignores a partly written record at the end of the log. After a power loss, any subset
// of the unsynced data might be on disk, so the test removes either the beginning or the end of the record.
func TestLoadIgnoresIncompleteLogRecord(t *testing.T) {
	s, v := open(t, t.TempDir()), growingVersions(4)
	for _, root := range v[:3] {
		add(t, s, root)
	}
	log := filepath.Join(s.dir, partName(1))
	before, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	add(t, s, v[3])
	after, err := os.ReadFile(log)
	before, after = bytes.TrimRight(before, "\x00"), bytes.TrimRight(after, "\x00")
	if err != nil || !bytes.HasPrefix(after, before) {
		t.Fatal("the new record was not appended to the earlier ones", err)
	}
	for n := len(before); n < len(after); n += 7 {
		lost := slices.Concat(after[:n], make([]byte, len(after)-n))
		hole := slices.Concat(before, make([]byte, n-len(before)), after[n:]) // a later block reached the disk first
		for _, torn := range [][]byte{after[:n], lost, hole} {
			if bytes.Equal(torn, after) {
				continue
			}
			if err := os.WriteFile(log, torn, 0o600); err != nil {
				t.Fatal(err)
			}
			root, notes := open(t, s.dir).Load()
			if epoch(t, root) != 3 || len(notes) != 0 {
				t.Fatalf("after byte %d of %d: epoch %d, %v", n, len(after), epoch(t, root), notes)
			}
		}
	}
	// Open the store again, as a restarted daemon would. The store must ignore the partly written record and
	// continue from the last complete record.
	next := open(t, s.dir)
	if _, notes := next.Load(); len(notes) > 0 {
		t.Fatal(notes)
	}
	add(t, next, v[3])
	checkLoads(t, s.dir, v[3])
}

// This test damages the synced records of the change log, one byte at a time. Load must report
// the damage every time. Once cib.xml has been rewritten, Load must stop reporting it.
func TestLoadReportsDamagedLogRecord(t *testing.T) {
	s, v := open(t, t.TempDir()), growingVersions(5)
	for _, root := range v[:4] {
		add(t, s, root)
	}
	log := filepath.Join(s.dir, partName(1))
	intact, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	// Skip the end marker of the last record, because damage to that marker looks the same as
	// an interrupted write.
	for n := 0; n < bytes.LastIndex(intact, []byte(recordEnd)); n += 5 {
		damaged := slices.Clone(intact)
		damaged[n] ^= 1
		if err := os.WriteFile(log, damaged, 0o600); err != nil {
			t.Fatal(err)
		}
		if root, notes := open(t, s.dir).Load(); len(notes) == 0 {
			t.Fatalf("byte %d: epoch %d was loaded without a report", n, epoch(t, root))
		}
	}
	next := open(t, s.dir)
	if root, notes := next.Load(); len(notes) != 1 || epoch(t, root) != 3 {
		t.Fatalf("got epoch %d and the notes %v, want epoch 3 and one note", epoch(t, root), notes)
	}
	add(t, next, v[4])
	checkLoads(t, s.dir, v[4])
	if _, err := os.Stat(log + ".broken"); err != nil {
		t.Error(err)
	}
}

// No matter which sync call fails, every version that Add reported as stored must be
// loadable afterwards.
func TestStoredChangesSurviveFsyncFailure(t *testing.T) {
	for fails := range 6 {
		for _, lost := range []bool{true, false} { // whether the unsynced pages are lost
			s, v := open(t, t.TempDir()), growingVersions(8)
			add(t, s, v[0])
			n := 0
			s.log.sync = func(f *os.File) error {
				if n++; n-1 != fails {
					return nil
				}
				s.statfs = func(string, *unix.Statfs_t) error { return unix.EIO } // rewriting cib.xml fails too
				if lost {
					return errors.Join(unix.EIO, f.Truncate(0))
				}
				return unix.EIO
			}
			for i, root := range v[1:] {
				if err := s.Add(root); err == nil {
					checkLoads(t, copyDir(t, s.dir), root)
				} else if i != fails {
					t.Errorf("%v", err)
				}
				s.statfs = unix.Statfs
			}
		}
	}
}

func TestStoreStopsUsingDeletedLogFile(t *testing.T) {
	s, v := open(t, filepath.Join(t.TempDir(), "cib")), growingVersions(5)
	add(t, s, v[0])
	add(t, s, v[1])
	if err := os.Remove(filepath.Join(s.dir, partName(1))); err != nil {
		t.Fatal(err)
	}
	add(t, s, v[2])
	checkLoads(t, s.dir, v[2])
	add(t, s, v[3])
	if err := os.RemoveAll(s.dir); err != nil {
		t.Fatal(err)
	}
	add(t, s, v[4])
	checkLoads(t, s.dir, v[4])
}

func TestChangesSurviveDamagedCIBFiles(t *testing.T) {
	s, v := open(t, t.TempDir()), growingVersions(6)
	for i, root := range v {
		add(t, s, root)
		if i%2 == 0 {
			if err := s.Settle(); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := os.Truncate(s.path(), 100); err != nil {
		t.Fatal(err)
	}
	if root, notes := s.Load(); epoch(t, root) != 6 || len(notes) != 2 {
		t.Errorf("epoch %d, %v", epoch(t, root), notes)
	}
}

// This test checks that Load does not replay the change log after an administrator has replaced cib.xml with an
// older backup.
func TestRestoredBackupOverridesChangeLog(t *testing.T) {
	s, v := open(t, t.TempDir()), growingVersions(5)
	for _, root := range v[:4] {
		add(t, s, root)
		if err := s.Settle(); err != nil {
			t.Fatal(err)
		}
	}
	add(t, s, v[4])
	if err := os.Rename(filepath.Join(s.dir, "cib-1.raw"), s.path()); err != nil {
		t.Fatal(err)
	}
	checkLoads(t, s.dir, v[1])
}

func TestChangeLogKeepsLimitedHistory(t *testing.T) {
	s := open(t, t.TempDir())
	s.log.maxSize = 2000
	var last *etree.Element
	for i := range uint64(150) {
		root := doc(i + 1)
		document.Add(document.Section(root, "resources"), "primitive", "id", "r", "description", strconv.FormatUint(i, 10))
		add(t, s, root)
		last = root
	}
	parts, _ := listParts(s.dir)
	if n := len(parts); n != maxParts {
		t.Errorf("%d parts, want %d", n, maxParts)
	}
	checkLoads(t, s.dir, last)
	now, n := document.Clone(withoutStatus(last)), 0
	for ch, err := range Changes(s.dir) {
		if err != nil {
			t.Fatal(err)
		}
		if now, err = patch.Apply(now, ch.Back); err != nil {
			t.Fatalf("change %d from the end: %v", n, err)
		}
		n++
	}
	if _, e, _ := document.Versions(now); n < 20 || e != uint64(150-n) {
		t.Errorf("%d changes lead back to epoch %d", n, e)
	}
}

func BenchmarkAdd(b *testing.B) {
	s, err := Open(b.TempDir(), 0)
	if err != nil {
		b.Fatal(err)
	}
	v := growingVersions(1000)
	i := 0
	for b.Loop() {
		if err := s.Add(v[i%len(v)]); err != nil {
			b.Fatal(err)
		}
		i++
	}
}

func TestRootAttributeChangesAreLogged(t *testing.T) {
	s, before := open(t, t.TempDir()), doc(1)
	add(t, s, before)
	after := document.Clone(before)
	document.Set(after, "remote-tls-port", "1234")
	add(t, s, after)
	if s.Ahead() == 0 {
		t.Error("the change was not written to the log")
	}
	checkLoads(t, copyDir(t, s.dir), after)
}
