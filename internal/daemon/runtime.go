// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import (
	"os"
	"runtime"
)

// maxProcessors is the maximum GOMAXPROCS that LimitProcessors sets.
const maxProcessors = 4

// LimitProcessors sets GOMAXPROCS to half of the CPUs, unless the environment sets it. It
// is meant for daemons in which one goroutine does most of the work. On a two-CPU
// machine, passing small tasks between CPUs costs such a daemon a quarter of its time.
func LimitProcessors() {
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(min(max(runtime.GOMAXPROCS(0)/2, 1), maxProcessors))
	}
}

// ballast counts toward the live heap, but uses no physical memory because it is never
// touched.
var ballast []byte

// CollectRarely lets 8 MiB more garbage accumulate between collections. Otherwise a
// daemon with a small heap and many requests would collect dozens of times per second,
// because Go has no setting for a minimum heap size.
func CollectRarely() {
	if ballast == nil {
		ballast = make([]byte, 8<<20)
	}
}
