// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package testkit

import (
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// The Worked function returns the user CPU time that this process has consumed so far. Unlike
// elapsed time, CPU time hardly depends on the machine's load.
func Worked(tb testing.TB) time.Duration {
	tb.Helper()
	return time.Duration(usage(tb).Utime.Nano())
}

// The Used function returns the user and system CPU time that this process has consumed so far.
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
