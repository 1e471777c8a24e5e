// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/testkit/tier"
)

// storeDirVariable names an environment variable. If it is set, the test binary runs storeAll on that
// directory instead of the tests.
const storeDirVariable = "QUORATE_TEST_STORE"

const versionsStored = 6

func TestMain(m *testing.M) {
	if dir := os.Getenv(storeDirVariable); dir != "" {
		runtime.LockOSThread() // strace counts calls per thread
		storeAll(dir)
		return
	}
	m.Run()
}

// storeAll exercises every way in which a Store writes: it writes the first cib.xml, a log
// file, the next cib.xml and a second log file. It prints the epoch of each version that
// was stored successfully.
func storeAll(dir string) {
	s, err := Open(dir, 1)
	if err != nil {
		return
	}
	s.log.maxSize = 2000
	for i, root := range growingVersions(versionsStored) {
		if s.Add(root) == nil {
			fmt.Print(i + 1)
		}
	}
	_ = s.Settle() // the test checks only the resulting files
}

// This test checks that every acknowledged version can be loaded, no matter which system call fails. It uses
// strace to inject three faults at each system call in turn: the call fails once, the call fails from then on, or
// the process is killed.
func TestAcknowledgedChangesSurviveSystemCallFailures(t *testing.T) {
	tier.RequireFull(t)
	if err := exec.Command("strace", "-o", os.DevNull, "true").Run(); err != nil {
		t.Fatal("this test needs a working strace:", err)
	}
	versions, faults := growingVersions(versionsStored), 0
	for call := range strings.FieldsSeq("openat write pwrite64 fsync fdatasync close /^renameat linkat unlinkat statfs statx newfstatat getdents64") {
		_, calls := storeUnderStrace(t, t.TempDir(), "trace="+call)
		if calls == 0 {
			t.Errorf("%s was never called", call)
		}
		for n := 1; n <= calls; n++ {
			for _, fault := range []string{"error=EIO:when=%d", "error=ENOSPC:when=%d+", "signal=KILL:when=%d"} {
				dir, inject := t.TempDir(), "inject="+call+":"+fmt.Sprintf(fault, n)
				acked, _ := storeUnderStrace(t, dir, "trace="+call, inject)
				faults++
				root, notes := open(t, dir).Load()
				if root == nil && acked == 0 {
					continue
				}
				if got := epoch(t, root); got < acked || len(notes) > 0 || !document.Equal(root, withoutStatus(versions[got-1])) {
					t.Errorf("%s: epoch %d was acknowledged, %d is there; %v", inject, acked, got, notes)
				}
			}
		}
	}
	t.Logf("%d faults", faults)
}

// storeUnderStrace runs storeAll under strace. It returns the last epoch that was acknowledged
// and how many calls were traced.
func storeUnderStrace(t *testing.T, dir string, expressions ...string) (acked uint64, calls int) {
	t.Helper()
	trace := filepath.Join(dir, "trace")
	args := []string{"-f", "-qq", "-o", trace, "-e", "signal=none"}
	for _, e := range expressions {
		args = append(args, "-e", e)
	}
	cmd := exec.CommandContext(t.Context(), "strace", append(args, os.Args[0])...)
	cmd.Env = append(os.Environ(), storeDirVariable+"="+dir)
	out, _ := cmd.Output() // the process may have been killed
	traced, err := os.ReadFile(trace)
	if err != nil {
		t.Fatal(err)
	}
	if len(out) > 0 {
		acked = uint64(out[len(out)-1] - '0')
	}
	return acked, bytes.Count(traced, []byte("\n")) - bytes.Count(traced, []byte(" resumed>"))
}
