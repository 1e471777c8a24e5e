// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qb

import (
	"runtime"
	"time"
)

// timeSlice is how long a goroutine may work for one client before it lets the others run.
const timeSlice = 500 * time.Microsecond

// A Turn limits how long a goroutine keeps the processor while its client keeps it busy. The Go runtime preempts a
// goroutine only after 10 ms, and a daemon may have a single processor. A hundred busy clients could therefore delay
// each step of the daemon's own work by a second. The zero value is ready for use.
type Turn struct{ began time.Time }

// Yield lets other goroutines run if the time slice is used up.
func (t *Turn) Yield() {
	if time.Since(t.began) > timeSlice {
		runtime.Gosched()
		t.Begin()
	}
}

// Begin starts a new time slice. Call it after the goroutine has waited.
func (t *Turn) Begin() { t.began = time.Now() }
