// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package clock

import (
	"sync"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/invariant"
)

// Boottime returns the production clock. The clock is based on CLOCK_BOOTTIME, which keeps counting while the
// machine is suspended. After the machine resumes, it can take up to offsetInterval until the Now method includes
// the suspended time.
//
// This clock's timers do not advance while the machine is suspended, so they fire late after a resume. Callers can
// detect the delay, because the result of the Now method includes the suspended time.
func Boottime() Clock {
	b := &boottime{start: time.Now(), alarms: sync.OnceValue(func() *alarms {
		a, _ := newAlarms() // on error, fall back to Go's timers
		return a
	})}
	b.offset.Store(int64(readBoottime()))
	return b
}

// Reading CLOCK_BOOTTIME costs a system call, whereas reading Go's monotonic clock does
// not. The two clocks differ only by the time spent suspended, so the Now method caches
// the offset between them.
const (
	// offsetInterval is how often the offset is refreshed.
	offsetInterval = 2 * time.Millisecond
	// minSuspend is the smallest change of the offset that counts as a suspend. Smaller
	// changes are noise, because the two clocks are not read at the same instant.
	minSuspend = time.Millisecond
	// offsetTries is how many times the offset is measured before a suspend is assumed. A single
	// measurement can be wrong, because the thread may be preempted between reading the two clocks.
	offsetTries = 3
)

type boottime struct {
	alarms    func() *alarms // returns nil if no timerfd could be created
	start     time.Time
	lastCheck atomic.Int64 // when offset was last refreshed, relative to start
	offset    atomic.Int64 // CLOCK_BOOTTIME at start, plus all suspends since then
}

func (b *boottime) Now() time.Duration {
	now := time.Since(b.start)
	if lastCheck := b.lastCheck.Load(); int64(now)-lastCheck > int64(offsetInterval) && b.lastCheck.CompareAndSwap(lastCheck, int64(now)) {
		b.updateOffset()
	}
	return now + time.Duration(b.offset.Load())
}

// updateOffset adds any new suspend time to the offset.
func (b *boottime) updateOffset() {
	had := time.Duration(b.offset.Load())
	var offset time.Duration
	for range offsetTries {
		offset = -time.Since(b.start) + readBoottime()
		if offset-had < minSuspend {
			return
		}
	}
	b.offset.Store(int64(offset))
}

func readBoottime() time.Duration {
	var ts unix.Timespec
	// Use RawSyscall, because the call does not block. An ordinary system call would
	// notify the Go scheduler and wake the sysmon thread.
	//nolint:gosec // the system call takes a pointer
	_, _, errno := unix.RawSyscall(unix.SYS_CLOCK_GETTIME, unix.CLOCK_BOOTTIME, uintptr(unsafe.Pointer(&ts)), 0)
	invariant.Check(errno == 0, "CLOCK_BOOTTIME must be readable: %v", errno)
	return time.Duration(ts.Nano())
}

func (*boottime) Wall() time.Time { return time.Now() }

func (b *boottime) AfterFunc(d time.Duration, f func()) Timer {
	if a := b.alarms(); a != nil {
		return a.afterFunc(d, f)
	}
	return time.AfterFunc(d, f)
}

func (*boottime) NewTimer(d time.Duration) ChanTimer { return runtimeTimer{time.NewTimer(d)} }
