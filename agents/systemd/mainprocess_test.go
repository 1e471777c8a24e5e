// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"os/exec"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestMainProcessIsNotRunningAfterExitOrPIDReuse(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "sleep", "60")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	m := mainProcess{pid: uint32(cmd.Process.Pid), knownAt: uint64(timeSince(0) / time.Microsecond)} //nolint:gosec // Both are positive.
	if !m.isRunning() {
		t.Error("a running process is missed")
	}
	if earlier := (mainProcess{pid: m.pid, knownAt: m.knownAt - 5_000_000}); earlier.isRunning() {
		t.Error("a later process with the same PID counts as the main process")
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := unix.Waitid(unix.P_PID, cmd.Process.Pid, nil, unix.WEXITED|unix.WNOWAIT, nil); err != nil {
		t.Fatal(err)
	}
	if m.isRunning() {
		t.Error("a zombie counts as running")
	}
	_ = cmd.Wait() // The error only says that the process was killed.
	if m.isRunning() {
		t.Error("a process that is gone counts as running")
	}
}
