// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"fmt"
	"testing"
	"time"
)

func TestTimingStatisticsAreSampledAndCanBeCleared(t *testing.T) {
	var x timing
	show := func() string {
		var out []uint64
		for _, s := range x.statistics("k_") {
			out = append(out, s.value)
		}
		return fmt.Sprint(out) // average, maximum, minimum
	}
	none := fmt.Sprint([]uint64{0, 0, noSamples})
	if got := show(); got != none {
		t.Errorf("before the first: %s", got)
	}
	timed := 0
	for i := range 2 * sampleInterval {
		if x.shouldSample() {
			timed++
			x.note(time.Duration(100 + i))
		}
	}
	if got := show(); timed != 2 || got != "[132 164 100]" {
		t.Errorf("%d timed: %s", timed, got)
	}
	x.clear()
	if got := show(); got != none {
		t.Errorf("cleared: %s", got)
	}
}
