// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exec

import (
	"math"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

// preventInheritance stops this process from passing on the file descriptors and the ignored signals that it inherited
// from its own parent. Descriptors that Go opens are already close-on-exec.
var preventInheritance = sync.OnceFunc(func() {
	const firstOther = 3
	// Ignore errors. If the kernel lacks close_range, child processes inherit the descriptors
	// as they would without this call.
	_ = unix.CloseRange(firstOther, math.MaxInt32, unix.CLOSE_RANGE_CLOEXEC)
	// An ignored signal stays ignored across exec, but a handled signal is reset to its
	// default. So install a no-op handler for signals that were ignored at startup, for
	// example by nohup.
	for _, sig := range []os.Signal{unix.SIGHUP, unix.SIGINT} { // Go already handles the other signals
		if signal.Ignored(sig) {
			signal.Notify(make(chan os.Signal, 1), sig)
		}
	}
})

// isOOMProtected reports whether this process has a non-default OOM score adjustment, which
// its children would inherit.
var isOOMProtected = sync.OnceValue(func() bool {
	b, err := os.ReadFile("/proc/self/oom_score_adj")
	return err == nil && strings.TrimSpace(string(b)) != "0"
})

// resetOOMScore restores a new process's default OOM score adjustment. Services that an
// agent starts must not inherit the daemon's protection from the OOM killer.
func resetOOMScore(pid int) {
	if isOOMProtected() {
		// The write fails harmlessly if the process has already exited.
		_ = os.WriteFile("/proc/"+strconv.Itoa(pid)+"/oom_score_adj", []byte("0"), 0)
	}
}
