// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package clock

import (
	"container/heap"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The alarms type implements a daemon's timers on a single timerfd, which the Go runtime polls like
// a socket.
//
// Go's own timers are avoided because of their CPU cost. The network poller wakes up as
// much as a millisecond after a timer is due, and the sysmon thread spins until then. That
// spinning accounted for most of an idle daemon's CPU time.
type alarms struct {
	start       time.Time
	file        syscall.RawConn
	calls       chan func()  // passes callbacks to idle worker goroutines
	idleWorkers atomic.Int32 // number of idle workers

	mu    sync.Mutex
	queue alarmQueue // guarded by mu
	armed time.Duration
	fd    uintptr
}

// An alarm is one timer. Its fields are guarded by its owner's mutex.
type alarm struct {
	of    *alarms
	f     func()
	at    time.Duration // deadline, relative to the owner's start time
	index int           // index in the queue, or -1 if not queued
}

// The never constant is a deadline that is later than that of any alarm.
const never = time.Duration(1<<63 - 1)

// newAlarms creates the timerfd. It fails if the process has run out of file descriptors.
func newAlarms() (*alarms, error) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return nil, err
	}
	f := os.NewFile(uintptr(fd), "timer")
	raw, err := f.SyscallConn()
	if err != nil {
		return nil, err
	}
	a := &alarms{start: time.Now(), file: raw, calls: make(chan func()), fd: uintptr(fd), armed: never}
	go a.run(f)
	return a, nil
}

// run dispatches expired alarms until the process exits. It holds a reference
// to f, so that the garbage collector does not close the file.
func (a *alarms) run(f *os.File) {
	for a.file.Read(a.hasExpired) == nil {
		for _, f := range a.popExpired() {
			select {
			case a.calls <- f:
			default:
				go a.runWorker(f)
			}
		}
	}
	_ = f.Close()
}

// maxIdleWorkers limits the number of idle worker goroutines.
const maxIdleWorkers = 4

// runWorker is a worker goroutine that runs callbacks one after another. Reusing a goroutine
// avoids growing a new stack for each callback.
func (a *alarms) runWorker(f func()) {
	for {
		f()
		if a.idleWorkers.Add(1) > maxIdleWorkers {
			a.idleWorkers.Add(-1)
			return
		}
		f = <-a.calls
		a.idleWorkers.Add(-1)
	}
}

// hasExpired reports whether the timerfd's deadline has passed. It serves as the read callback for the timerfd. If
// hasExpired returns false, Go's poller waits until the timerfd fires and then calls hasExpired again. The
// callback does not actually read from the timerfd, because the expiration count is not needed.
func (a *alarms) hasExpired(uintptr) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return time.Since(a.start) >= a.armed
}

// popExpired removes the expired alarms, rearms the timerfd and returns the alarms'
// callbacks.
func (a *alarms) popExpired() []func() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.armed = never
	var fs []func()
	for now := time.Since(a.start); len(a.queue) > 0 && a.queue[0].at <= now; {
		fs = append(fs, heap.Pop(&a.queue).(*alarm).f) //nolint:forcetypeassert // the queue holds only alarms
	}
	a.armLocked()
	return fs
}

// minPostponement is the shortest time by which the timerfd's deadline is moved later. An early wakeup is harmless,
// and costs a busy process less than a system call for every alarm that is postponed. An idle process pays far more for
// the wakeup.
const minPostponement = 5 * time.Millisecond

// armLocked moves the timerfd's deadline to that of the next alarm, unless it is already at most minPostponement earlier.
func (a *alarms) armLocked() {
	if len(a.queue) == 0 || a.queue[0].at >= a.armed && a.queue[0].at-a.armed < minPostponement {
		return
	}
	a.armed = a.queue[0].at
	var spec unix.ItimerSpec
	spec.Value = unix.NsecToTimespec(max(int64(a.armed-time.Since(a.start)), 1))
	//nolint:gosec // the system call takes a pointer
	_, _, _ = unix.RawSyscall6(unix.SYS_TIMERFD_SETTIME, a.fd, 0, uintptr(unsafe.Pointer(&spec)), 0, 0, 0)
}

// afterFunc creates an alarm that calls f once d has passed.
func (a *alarms) afterFunc(d time.Duration, f func()) *alarm {
	t := &alarm{of: a, f: f, index: -1}
	t.Reset(d)
	return t
}

// Stop cancels the alarm and reports whether it was active.
func (t *alarm) Stop() bool {
	t.of.mu.Lock()
	defer t.of.mu.Unlock()
	if t.index < 0 {
		return false
	}
	heap.Remove(&t.of.queue, t.index)
	return true
}

// Reset reschedules the alarm for d from now and reports whether it was active.
func (t *alarm) Reset(d time.Duration) bool {
	t.of.mu.Lock()
	defer t.of.mu.Unlock()
	t.at = time.Since(t.of.start) + min(max(d, 0), never/2) // the limit prevents an overflow
	active := t.index >= 0
	if active {
		heap.Fix(&t.of.queue, t.index)
	} else {
		heap.Push(&t.of.queue, t)
	}
	t.of.armLocked()
	return active
}

// An alarmQueue is a min-heap of alarms, ordered by deadline.
type alarmQueue []*alarm

func (q alarmQueue) Len() int           { return len(q) }
func (q alarmQueue) Less(i, j int) bool { return q[i].at < q[j].at }

func (q alarmQueue) Swap(i, j int) {
	q[i], q[j] = q[j], q[i]
	q[i].index, q[j].index = i, j
}

// Push implements heap.Interface.
func (q *alarmQueue) Push(x any) {
	t := x.(*alarm) //nolint:forcetypeassert // the queue holds only alarms
	t.index = len(*q)
	*q = append(*q, t)
}

// Pop implements heap.Interface.
func (q *alarmQueue) Pop() any {
	last := len(*q) - 1
	t := (*q)[last]
	(*q)[last], t.index = nil, -1
	*q = (*q)[:last]
	return t
}
