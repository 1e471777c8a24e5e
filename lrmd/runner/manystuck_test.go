// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"testing"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrmd/conformance"
)

// This test checks that the event loop does not read the whole process table once for each unkillable monitor. A
// monitor on a hung disk leaves one such process at every run, so the cost would grow with the square of their number.
// The test counts allocations as a measure of the work, because a duration would depend on the machine's load.
func TestCheckOfUnkillableMonitorsReadsProcessTableOnce(t *testing.T) {
	const unusedPID = 1 << 23 // above the kernel's highest PID
	e := open(t, config(t, conformance.NewDouble()))
	cost := func(monitors int) (allocations float64) {
		_ = e.runInLoop(t.Context(), func() {
			allocations = testing.AllocsPerRun(1, func() {
				for i := range monitors {
					e.block(agents.Process{PID: unusedPID + i}, nil)
				}
				e.reapStuck()
			})
		})
		return allocations
	}
	if one, many := cost(1), cost(200); many > 20*one {
		t.Errorf("checking 200 unkillable monitors costs %.0f times as much as checking one", many/one)
	}
}
