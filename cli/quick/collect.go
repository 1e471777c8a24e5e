// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quick

import (
	"os"
	"runtime"
	"runtime/debug"
)

// lateGC is the GOGC value to use until the first collection. It lets the heap grow to 32 MiB
// instead of the default 4 MiB.
const lateGC = 800

// delayFirstGC delays the first garbage collection, unless GOGC is set. Most of a tool's
// memory holds the CIB, which is needed until the tool exits. Early collections would
// therefore free nothing, yet take a fifth of the run time.
func delayFirstGC() {
	if os.Getenv("GOGC") != "" {
		return
	}
	usual := debug.SetGCPercent(lateGC)
	runtime.AddCleanup(new(*byte), func(percent int) { debug.SetGCPercent(percent) }, usual)
}
