// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/agents/ocf"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/journal"
)

// fullFile simulates a journal file on a full file system. The only free space is the space gained by
// truncating the file.
type fullFile struct {
	path  string
	freed bool
}

func (f *fullFile) Append(data []byte) error {
	if !f.freed {
		return syscall.ENOSPC
	}
	f.freed = false
	return os.WriteFile(f.path, data, 0o600)
}

func (f *fullFile) Replace([]byte) error { return syscall.ENOSPC }
func (f *fullFile) Close() error         { return nil }

func (f *fullFile) Clear() error {
	f.freed = true
	return os.Truncate(f.path, 0)
}

// This test checks that a new executor kills a leftover agent of a crashed executor, even if the agent is missing from
// the journal. The agent was never recorded because the file system was full.
func TestLeftoverAgentIsKilledDespiteIncompleteJournal(t *testing.T) {
	for name, full := range map[string]bool{"control": false, "full file system": true} {
		t.Run(name, func(t *testing.T) {
			agentDir := t.TempDir()
			if err := os.MkdirAll(filepath.Join(agentDir, "test"), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(agentDir, "test", "Hang"), []byte(hangingAgent), 0o700); err != nil {
				t.Fatal(err)
			}
			cfg := config(t, ocf.New(ocf.Config{Dirs: []string{agentDir}, Env: os.Environ()}))
			old := open(t, cfg)
			if full {
				_ = old.runInLoop(t.Context(), func() {
					_ = old.journal.Close()
					old.journal = journal.New(&fullFile{path: filepath.Join(cfg.Dir, "journal")})
				})
			}
			path, line := fifo(t)
			op := lrmd.Op{
				Resource: "a", Agent: lrmd.Agent{Class: "ocf", Provider: "test", Type: "Hang"}, Action: "start",
				Timeout: time.Hour, Params: map[string]string{"fifo": path},
			}
			if _, err := old.Execute(t.Context(), op); err != nil {
				t.Fatal(err)
			}
			pids := line()
			defer func() { _ = syscall.Kill(pids[2], syscall.SIGKILL) }() // the service that the agent started
			died := waitDead(t, pids[0])
			next := cfg
			_ = old.runInLoop(t.Context(), func() { next.Dir = copyJournal(t, cfg.Dir, func(l string) string { return l }) })
			open(t, next)
			if !died(2000) {
				t.Error("the start agent of the crashed executor still runs, without a timeout or a block")
			}
		})
	}
}
