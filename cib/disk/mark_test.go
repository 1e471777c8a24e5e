// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"fmt"
	"os"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

func TestLoadRestoresReplicationMetadata(t *testing.T) {
	dir := t.TempDir()
	s, err := Open(dir, 0)
	if err != nil {
		t.Fatal(err)
	}
	for i, step := range []struct {
		epoch uint64
		mark  Mark
	}{
		{1, Mark{`{"a":1}`, "1"}}, {2, Mark{`{"a":1}`, "2"}}, {3, Mark{`{"a":2}`, "3"}}, {3, Mark{`{"a":3}`, "3"}}, {4, Mark{}},
	} {
		root := document.Empty("")
		document.SetVersions(root, 0, step.epoch, 0)
		document.Add(document.Section(root, "nodes"), "node", "id", fmt.Sprint(step.epoch))
		if err := s.AddMarked(Marked{Root: root, Mark: step.mark}); err != nil {
			t.Fatal(err)
		}
		next, err := Open(dir, 0)
		if err != nil {
			t.Fatal(err)
		}
		if _, notes := next.Load(); len(notes) > 0 || next.Mark() != step.mark {
			t.Errorf("step %d: loaded %v with %v, want %v", i, next.Mark(), notes, step.mark)
		}
	}
}

func TestDiscardedDocumentsArePrivateAndLimitedInNumber(t *testing.T) {
	dir := t.TempDir()
	s, err := Open(dir, 0)
	if err != nil {
		t.Fatal(err)
	}
	for range MaxDiscarded + 2 {
		if _, err := s.Discard(document.Empty("")); err != nil {
			t.Fatal(err)
		}
	}
	list, err := ListDiscarded(dir)
	if err != nil || len(list) != MaxDiscarded || list[0].Number != 3 {
		t.Fatalf("kept %v, %v", list, err)
	}
	if info, err := os.Stat(list[0].Path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("file is %v, %v", info, err)
	}
}

// This test checks that Load recovers the latest replication metadata (the Mark) if cib.xml is damaged. Load must
// take the metadata from the change log, because the backups might be outdated: the store makes no backup if only
// the metadata has changed.
func TestReplicationMetadataSurvivesFileDamage(t *testing.T) {
	dir := t.TempDir()
	s, err := Open(dir, 0)
	if err != nil {
		t.Fatal(err)
	}
	add := func(epoch uint64, mark Mark) {
		t.Helper()
		root := document.Empty("")
		document.SetVersions(root, 0, epoch, 0)
		document.Add(document.Section(root, "nodes"), "node", "id", fmt.Sprint(epoch))
		if err := s.AddMarked(Marked{Root: root, Mark: mark}); err != nil {
			t.Fatal(err)
		}
	}
	add(1, Mark{"first term", "1"})
	add(2, Mark{"first term", "2"})
	if err := s.Settle(); err != nil {
		t.Fatal(err)
	}
	add(2, Mark{"second term", "2"})
	want := Mark{"second term", "3"}
	add(3, want)
	if err := os.WriteFile(s.path(), []byte("<cib"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, notes := s.Load(); s.Mark() != want {
		t.Errorf("recovered %v with %v, want %v", s.Mark(), notes, want)
	}
}
