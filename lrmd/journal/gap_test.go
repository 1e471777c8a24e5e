// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package journal

import (
	"bytes"
	"syscall"
	"testing"

	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/queue"
)

// memoryFile is a file whose file system can be full.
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

func TestJournalWithGapHasNoResults(t *testing.T) {
	f := &memoryFile{}
	j := New(f)
	probe := queue.Change{CallID: 1, Result: &lrmd.Result{Op: op("a", "monitor", 0), CallID: 1, ExitCode: 7}}
	must(t, j.Rewrite(State{Boot: "one"}), j.Save(probe))
	f.full = true
	if j.Save(accepted(2, op("a", "start", 0))) == nil {
		t.Fatal("a full file system took a record")
	}
	f.full = false
	_ = j.Save(probe) // refused until the file has been rewritten
	got, err := Read(bytes.NewReader(f.data))
	must(t, err)
	if len(got.Results) > 0 || !j.Grown() {
		t.Errorf("results %v; a rewrite is due: %t", got.Results, j.Grown())
	}
}
