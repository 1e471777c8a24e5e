// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package testkit

import (
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// Worked is the processor time of this process so far, in which it does not count
// how busy the machine is.
func Worked(tb testing.TB) time.Duration {
	tb.Helper()
	return time.Duration(usage(tb).Utime.Nano())
}

// Used is [Worked] with the time that the kernel worked for the process.
func Used(tb testing.TB) time.Duration {
	tb.Helper()
	u := usage(tb)
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

func usage(tb testing.TB) *unix.Rusage {
	tb.Helper()
	var u unix.Rusage
	if err := unix.Getrusage(unix.RUSAGE_SELF, &u); err != nil {
		tb.Fatal(err)
	}
	return &u
}
