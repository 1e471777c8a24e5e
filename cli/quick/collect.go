// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quick

import (
	"os"
	"runtime"
	"runtime/debug"
)

// lateGC makes the heap 32 MiB before the first collection, instead of 4.
const lateGC = 800

// collectLate puts the first collection of garbage off, unless the environment sets the
// pace. Most of what a tool allocates is the CIB that it reads and keeps, so early
// collections free nothing, and take a fifth of its time.
func collectLate() {
	if os.Getenv("GOGC") != "" {
		return
	}
	usual := debug.SetGCPercent(lateGC)
	runtime.AddCleanup(new(*byte), func(percent int) { debug.SetGCPercent(percent) }, usual)
}
