// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package messagingd

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/internal/realtime"
)

// gcPercent is the garbage collection target if GOGC is not set. It is higher than Go's default, so
// the heap grows larger under load. The daemon releases the extra memory once it is idle.
const gcPercent = 200

// The daemon returns unused heap memory to the operating system when both of these are true: no
// garbage collection has run for releaseInterval, and at least minRelease bytes are unused.
const (
	releaseInterval = 2 * clock.Housekeeping
	minRelease      = 8 << 20
)

// lockMemory locks the daemon's pages in memory, because swapping them in could block on a hung
// disk. It reports whether it succeeded.
func lockMemory(log *slog.Logger) bool {
	// Ignore a failure to raise the limit on locked memory. Locking can still succeed, because the daemon might be
	// exempt from the limit.
	_ = unix.Setrlimit(unix.RLIMIT_MEMLOCK, &unix.Rlimit{Cur: unix.RLIM_INFINITY, Max: unix.RLIM_INFINITY})
	err := realtime.LockMemory()
	if err != nil {
		log.Warn("cannot lock memory; cluster messages may be delayed if the machine runs low on memory",
			"error", err,
			"remedy", "start the daemon through its systemd unit, which allows unlimited locked memory")
	}
	return err == nil
}

// releaseMemory returns unused memory to the operating system after a burst of messages. The Go runtime cannot
// release memory by itself while the daemon's pages are locked.
func releaseMemory(ctx context.Context, log *slog.Logger, locked bool) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
		daemon.CollectRarely()
	}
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
		case <-time.After(clock.UntilMultiple(clock.Boottime(), releaseInterval)):
		}
		metrics.Read(samples)
		now, live, held := samples[0].Value.Uint64(), samples[1].Value.Uint64(), uint64(0)
		for _, s := range samples[2:] {
			held += s.Value.Uint64()
		}
		idle := now == cycles
		cycles = now
		if !idle || held < live+minRelease {
			continue
		}
		err := error(nil)
		if locked {
			err = unix.Munlockall()
		}
		debug.FreeOSMemory()
		cycles++ // count the garbage collection that FreeOSMemory ran
		if locked {
			err = errors.Join(err, realtime.LockMemory())
		}
		if err != nil {
			log.Warn("cannot keep the daemon's memory locked; paging may delay cluster messages", "error", err)
			return
		}
	}
}
