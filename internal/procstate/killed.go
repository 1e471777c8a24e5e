// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package procstate

import (
	"os"
	"strconv"
	"strings"
	"syscall"
)

// IsKilled reports whether a process still exists although it has been sent SIGKILL. Such a process runs no more of
// its own code, but may be waiting for a system call that cannot be interrupted.
func IsKilled(pid int) bool {
	// procfs does not parse the signal masks. If the process has exited, it has no pending signals.
	b, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/status")
	_, rest, _ := strings.Cut(string(b), "\nShdPnd:\t")
	mask, _, _ := strings.Cut(rest, "\n")
	pending, err := strconv.ParseUint(mask, 16, 64)
	return err == nil && pending&(1<<(syscall.SIGKILL-1)) != 0
}
