// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package early configures the Go runtime for a short-lived tool. Importing it limits the program
// to one processor and turns off memory profiling.
//
// This package imports only the runtime, so Go initializes it before most other packages. That is the cheapest
// time to lower GOMAXPROCS. Other packages fill an allocation cache during their initialization, and lowering
// GOMAXPROCS afterward would make the runtime flush that cache. The flush would take about a tenth of a tool's CPU
// time.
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
