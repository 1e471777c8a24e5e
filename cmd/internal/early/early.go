// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package early configures the Go runtime for a short-lived tool. Importing it limits the program
// to one processor and turns off memory profiling.
//
// Go initializes this package before most others, because it imports only the runtime. Lowering GOMAXPROCS is
// cheapest at that point. If it were lowered later, the runtime would also have to flush the allocation cache that
// the other packages fill during their initialization. That flush takes about a tenth of a tool's CPU time.
package early

import "runtime"

// processors is the value of GOMAXPROCS with which the program started.
var processors = configure()

func configure() int {
	runtime.MemProfileRate = 0
	return runtime.GOMAXPROCS(1)
}

// RestoreProcessors lets the program use all of its processors again.
func RestoreProcessors() { runtime.GOMAXPROCS(processors) }
