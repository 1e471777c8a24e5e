// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import (
	"os"
	"runtime"
)

// maxProcessors bounds the processors that a daemon uses at once.
const maxProcessors = 4

// LimitProcessors leaves half of the processors to others, unless the environment says
// how many there are to be. It is for daemons in which one goroutine does most of the
// work: where there are only two, handing small pieces between them costs a quarter of
// the daemon's time.
func LimitProcessors() {
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(min(max(runtime.GOMAXPROCS(0)/2, 1), maxProcessors))
	}
}

// ballast counts as heap in use, and takes no memory because it is never touched.
var ballast []byte

// CollectRarely lets 8 MiB more of garbage gather between two collections. A daemon with
// a small heap and many requests would else collect dozens of times a second, and Go has
// no setting for the smallest heap.
func CollectRarely() {
	if ballast == nil {
		ballast = make([]byte, 8<<20)
	}
}
