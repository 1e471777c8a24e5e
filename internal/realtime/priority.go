// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package realtime

import (
	"errors"
	"os"
	"runtime"
	"strconv"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

// priority is the lowest real-time priority, which still outranks all normal processes.
const priority = 1

// The scheduling variable holds a lock that prevents changes to the threads' scheduling policy while a child
// process is being started.
var scheduling struct {
	sync.RWMutex
	raised bool // guarded by the mutex; setRealTime has raised the priority
}

// setRealTime switches all threads to real-time or normal scheduling. New threads inherit the setting. All threads
// must have the same priority, because a thread of the Go runtime sometimes busy-waits for another thread.
func setRealTime(on bool) error {
	scheduling.Lock()
	defer scheduling.Unlock()
	policy, level := unix.SCHED_NORMAL, int32(0)
	if on {
		policy, level = unix.SCHED_RR, priority
	}
	err := EachThread(func(tid int) error {
		// Preserve the SCHED_RESET_ON_FORK flag that StartProcess sets, because an unprivileged process is not
		// allowed to clear the flag.
		return setScheduler(tid, policy|policyOf(tid)&unix.SCHED_RESET_ON_FORK, level)
	})
	if err == nil {
		scheduling.raised = on
	}
	return err
}

// policyOf returns the scheduling policy and flags of a thread. The ID 0 means the calling thread.
func policyOf(tid int) int {
	policy, _, errno := unix.RawSyscall(unix.SYS_SCHED_GETSCHEDULER, uintptr(tid), 0, 0)
	if errno != 0 {
		return unix.SCHED_NORMAL
	}
	return int(policy)
}

// setScheduler sets a thread's policy. Unlike sched_setattr, setScheduler preserves the nice value.
func setScheduler(tid, policy int, level int32) error {
	_, _, errno := unix.RawSyscall(unix.SYS_SCHED_SETSCHEDULER, uintptr(tid), uintptr(policy), uintptr(unsafe.Pointer(&level)))
	if errno != 0 {
		return os.NewSyscallError("sched_setscheduler", errno)
	}
	return nil
}

// StartProcess is like [os.StartProcess], but the child does not inherit the real-time priority that a [Protector]
// has set. It would not be enough to lower the child's priority after the start, because the child might already
// have started processes of its own.
func StartProcess(name string, argv []string, attr *os.ProcAttr) (p *os.Process, err error) {
	scheduling.RLock()
	defer scheduling.RUnlock()
	if !scheduling.raised {
		return os.StartProcess(name, argv, attr)
	}
	var wg sync.WaitGroup
	wg.Go(func() {
		runtime.LockOSThread()
		if err = setScheduler(0, unix.SCHED_RR|unix.SCHED_RESET_ON_FORK, priority); err == nil {
			p, err = os.StartProcess(name, argv, attr)
		}
		// Clear SCHED_RESET_ON_FORK again, because the flag also affects new threads. Clearing it requires
		// CAP_SYS_NICE. If the flag cannot be cleared, leave the goroutine locked to this thread. The Go runtime then
		// discards the thread when the goroutine exits.
		if setScheduler(0, unix.SCHED_RR, priority) == nil {
			runtime.UnlockOSThread()
		}
	})
	wg.Wait()
	return p, err
}

// maxPasses limits the number of scans of the thread list. One scan is not enough, because new
// threads can be created during a scan.
const maxPasses = 8

// EachThread calls f for every thread, rescanning until it finds no new ones.
func EachThread(f func(tid int) error) error {
	done := map[string]bool{}
	for range maxPasses {
		tasks, err := os.ReadDir("/proc/self/task")
		if err != nil {
			return err
		}
		before := len(done)
		for _, t := range tasks {
			tid, err := strconv.Atoi(t.Name())
			if err != nil || done[t.Name()] {
				continue
			}
			if err := f(tid); err != nil && !errors.Is(err, unix.ESRCH) {
				return err
			}
			done[t.Name()] = true
		}
		if len(done) == before {
			return nil
		}
	}
	return nil
}
