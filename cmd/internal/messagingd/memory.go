// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package messagingd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"golang.org/x/sys/unix"
)

// gcPercent is how much the heap grows between two collections while the
// environment does not say. What that takes is given back at rest.
const gcPercent = 200

// What is held beyond what was in use at the last collection is given back after a
// period without one, if it is worth the trouble.
const (
	tidyPeriod = 4 * time.Second
	tidyWorth  = 8 << 20
)

// lockMemory keeps the pages of the daemon in memory once they were used: what
// is swapped out has to be read from a disk that may hang. Pages are not fetched
// ahead, since most of what the runtime reserves is never used. It is left where
// there is a limit: reaching that would end the daemon. It tells whether memory is
// locked.
func lockMemory(log *slog.Logger) bool {
	err := unix.Setrlimit(unix.RLIMIT_MEMLOCK, &unix.Rlimit{Cur: unix.RLIM_INFINITY, Max: unix.RLIM_INFINITY})
	if err == nil || mayLock() {
		err = lockPages()
	}
	if err != nil {
		log.Warn("memory not locked: a machine short of memory may delay the ring", "error", fmt.Errorf("mlockall: %w", err),
			"remedy", "start the daemon by its unit, which may lock memory without limit")
	}
	return err == nil
}

func lockPages() error { return unix.Mlockall(unix.MCL_CURRENT | unix.MCL_FUTURE | unix.MCL_ONFAULT) }

// mayLock tells whether the limit of locked memory does not count for this
// process.
func mayLock() bool {
	var data [2]unix.CapUserData
	err := unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &data[0])
	return err == nil && data[0].Effective&(1<<unix.CAP_IPC_LOCK) != 0
}

// tidy gives memory back to the system once a time of many messages is over. The
// runtime would do so by itself, but not with pages that are locked.
func tidy(ctx context.Context, log *slog.Logger, locked bool) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	t := time.NewTicker(tidyPeriod)
	defer t.Stop()
	samples := []metrics.Sample{
		{Name: "/gc/cycles/total:gc-cycles"},
		{Name: "/gc/heap/live:bytes"},
		{Name: "/memory/classes/heap/free:bytes"},
		{Name: "/memory/classes/heap/objects:bytes"},
		{Name: "/memory/classes/heap/unused:bytes"},
	}
	var cycles uint64
	for {
		select {
		case <-ctx.Done():
			return
		case <-t.C:
		}
		metrics.Read(samples)
		now, live, held := samples[0].Value.Uint64(), samples[1].Value.Uint64(), uint64(0)
		for _, s := range samples[2:] {
			held += s.Value.Uint64()
		}
		calm := now == cycles
		cycles = now
		if !calm || held < live+tidyWorth {
			continue
		}
		err := error(nil)
		if locked {
			err = unix.Munlockall()
		}
		debug.FreeOSMemory()
		cycles++ // this was one
		if locked {
			err = errors.Join(err, lockPages())
		}
		if err != nil {
			log.Warn("memory is not locked any more", "error", err)
			return
		}
	}
}
