// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package journal

import (
	"bytes"
	"slices"
	"syscall"
	"testing"

	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/queue"
)

// memoryFile is an in-memory File that can simulate a full file system.
type memoryFile struct {
	data []byte
	full bool
}

func (m *memoryFile) Append(data []byte) error {
	if m.full {
		return syscall.ENOSPC
	}
	m.data = append(m.data, data...)
	return nil
}

func (m *memoryFile) Replace(data []byte) error {
	if m.full {
		return syscall.ENOSPC
	}
	m.data = data
	return nil
}

func (m *memoryFile) Clear() error {
	m.data = nil
	return nil
}

func (m *memoryFile) Close() error { return nil }

func TestIncompleteJournalYieldsNoResults(t *testing.T) {
	f := &memoryFile{}
	j := New(f)
	probe := queue.Change{CallID: 1, Result: &lrmd.Result{Op: op("a", "monitor", 0), CallID: 1, ExitCode: 7}}
	must(t, j.Rewrite(State{Boot: "one"}), j.Save(probe))
	f.full = true
	if j.Save(accepted(2, op("a", "start", 0))) == nil {
		t.Fatal("Save succeeded on a full file system")
	}
	f.full = false
	_ = j.Save(probe) // refused until the file has been rewritten
	got, err := Read(bytes.NewReader(f.data))
	must(t, err)
	if len(got.Results) > 0 || !j.Grown() {
		t.Errorf("results %v; a rewrite is due: %t", got.Results, j.Grown())
	}
}

func TestJournalWithCorruptLineIsNotTrusted(t *testing.T) {
	f := &memoryFile{}
	j := New(f)
	must(t, j.Rewrite(State{Boot: "one", Kernel: "k"}), j.Save(result(1, op("a", "monitor", 0), 7)))
	for tail, gap := range map[string]bool{
		`{"accepted":{"Reso`:                              false,
		`{"accepted":{"Reso` + "\n":                       true,
		`{"accepted":{"Reso{"run":1,"ended":true}` + "\n": true,
		"\x00\x00\n" + `{"run":1,"ended":true}` + "\n":    true,
	} {
		s, err := Read(bytes.NewReader(slices.Concat(f.data, []byte(tail))))
		must(t, err)
		got := s.Trusted("k")
		if gap && (len(got.Results) > 0 || !slices.Equal(got.Strays, []string{"a"}) || got.LastCall < 2) {
			t.Errorf("%q: a journal with a gap is trusted: %+v", tail, got)
		}
		if !gap && len(got.Results) != 1 {
			t.Errorf("%q: the results are lost: %+v", tail, got)
		}
	}
}
