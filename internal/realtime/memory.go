// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package realtime

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/clock"
)

var errLimited = errors.New("the process may lock only a limited amount of memory")

// LockMemory locks the pages of this process in memory. Pages are locked on first use, because the
// Go runtime never touches most of the memory that it reserves. If the process has a limit on locked
// memory, nothing is locked, because reaching the limit would crash the process.
func LockMemory() error {
	if !canLockUnlimited() {
		return errLimited
	}
	return os.NewSyscallError("mlockall", unix.Mlockall(unix.MCL_CURRENT|unix.MCL_FUTURE|unix.MCL_ONFAULT))
}

// pollInterval is how often LockWhileExists looks for its file.
const pollInterval = clock.Housekeeping

// LockWhileExists keeps the memory of this process locked whenever the file at path exists. It watches the file
// until stop is called. Unlike a [Protector], LockWhileExists does not change the priority of the process.
func LockWhileExists(log *slog.Logger, path string) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() {
		for locked := false; ctx.Err() == nil; {
			_, err := os.Stat(path)
			if err == nil && !locked {
				lockOrWarn(log)
			} else if err != nil && locked {
				_ = unix.Munlockall() // If this fails, the memory was not locked.
			}
			locked = err == nil
			select {
			case <-ctx.Done():
			case <-time.After(clock.UntilMultiple(clock.Boottime(), pollInterval)):
			}
		}
	})
	return func() {
		cancel()
		wg.Wait()
	}
}

func lockOrWarn(log *slog.Logger) {
	err := LockMemory()
	if err == nil {
		err = loadProgram()
	}
	if err != nil {
		log.Warn("cannot lock memory; the watchdog may reset this node if the machine runs low on memory",
			"error", err, "remedy", "start the daemon through its systemd unit")
	}
}

func canLockUnlimited() bool {
	var limit unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_MEMLOCK, &limit) == nil && limit.Cur == unix.RLIM_INFINITY {
		return true
	}
	var data [2]unix.CapUserData
	err := unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &data[0])
	return err == nil && data[0].Effective&(1<<unix.CAP_IPC_LOCK) != 0
}

// loadProgram reads the whole executable into locked memory. Otherwise, code that first runs during
// a memory shortage would have to wait for the disk.
func loadProgram() error {
	maps, err := os.ReadFile("/proc/self/maps")
	if err != nil {
		return err
	}
	for line := range strings.Lines(string(maps)) {
		var from, to uintptr
		if _, err := fmt.Sscanf(line, "%x-%x r", &from, &to); err != nil || !strings.Contains(line, " /") {
			continue // This is not a readable mapping of a file.
		}
		if _, _, errno := unix.Syscall(unix.SYS_MLOCK, from, to-from, 0); errno != 0 {
			return os.NewSyscallError("mlock", errno)
		}
	}
	return nil
}
