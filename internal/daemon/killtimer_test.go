// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import (
	"log/slog"
	"os"
	"os/exec"
	"syscall"
	"testing"
)

// This test runs itself in a child process. The child arms the timer and then suspends itself
// to simulate a hang.
func TestHungProcessIsKilled(t *testing.T) {
	if os.Getenv("HANG") != "" {
		(&Env{Log: slog.New(slog.NewTextHandler(os.Stderr, nil))}).KillIfHung()
		_ = syscall.Kill(os.Getpid(), syscall.SIGSTOP)
		select {}
	}
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestHungProcessIsKilled$")
	child.Env = append(os.Environ(), "HANG=1", "WATCHDOG_USEC=200000")
	if out, err := child.CombinedOutput(); err == nil || err.Error() != "signal: killed" {
		t.Errorf("the child ended with %v:\n%s", err, out)
	}
}
