// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import (
	"os"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A killTimer is a kernel timer that ends this process with SIGKILL. Unlike a Go timer, it also fires if the whole
// process has stopped running.
type killTimer int32

// sigevent is the kernel's struct sigevent, which is 64 bytes long.
type sigevent struct {
	_      uintptr
	signal int32
	_      [60 - unsafe.Sizeof(uintptr(0))]byte // The next field is 0, which means SIGEV_SIGNAL.
}

// newKillTimer creates a timer that is not running yet.
func newKillTimer() (killTimer, error) {
	var t killTimer
	event := sigevent{signal: int32(unix.SIGKILL)}
	//nolint:gosec // The unix package has no wrapper for this system call.
	_, _, errno := unix.Syscall(unix.SYS_TIMER_CREATE, unix.CLOCK_MONOTONIC, uintptr(unsafe.Pointer(&event)), uintptr(unsafe.Pointer(&t)))
	if errno != 0 {
		return 0, os.NewSyscallError("timer_create", errno)
	}
	return t, nil
}

// reset makes the timer fire after d.
func (t killTimer) reset(d time.Duration) error {
	spec := unix.ItimerSpec{Value: unix.NsecToTimespec(d.Nanoseconds())}
	//nolint:gosec // The unix package has no wrapper for this system call.
	_, _, errno := unix.Syscall6(unix.SYS_TIMER_SETTIME, uintptr(t), 0, uintptr(unsafe.Pointer(&spec)), 0, 0, 0)
	if errno != 0 {
		return os.NewSyscallError("timer_settime", errno)
	}
	return nil
}
