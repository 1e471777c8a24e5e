// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import (
	"os"
	"runtime"
)

// maxProcessors is the maximum GOMAXPROCS that LimitProcessors sets.
const maxProcessors = 4

// LimitProcessors sets GOMAXPROCS to half the number of CPUs, but to at least 1 and at most maxProcessors. It does
// nothing if GOMAXPROCS is set in the environment. It is meant for daemons in which one goroutine does most of the
// work. On a two-CPU machine, such a daemon would otherwise spend a quarter of its time passing small tasks
// between the CPUs.
func LimitProcessors() {
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(min(max(runtime.GOMAXPROCS(0)/2, 1), maxProcessors))
	}
}

// The ballast is an allocation that makes the heap look larger, so that garbage is collected less
// often. It uses no physical memory, because it is never touched.
var ballast []byte

// CollectRarely lets an extra 8 MiB of garbage accumulate between collections. Otherwise a
// daemon with a small heap and many requests would run the garbage collector dozens of
// times per second. Go has no setting for a minimum heap size that would prevent this.
func CollectRarely() {
	if ballast == nil {
		ballast = make([]byte, 8<<20)
	}
}
