// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quick

import (
	"runtime"
	"runtime/metrics"
	"testing"
)

func gcPercent() uint64 {
	sample := []metrics.Sample{{Name: "/gc/gogc:percent"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// The GC percentage must return to normal after the first collection. Otherwise a
// long-running tool, such as crm_mon, would let its heap grow ninefold between
// collections.
func TestOnlyTheFirstGarbageCollectionIsDelayed(t *testing.T) {
	t.Setenv("GOGC", "")
	usual := gcPercent()
	runtime.GC() // Collect now, so that no garbage collection starts during the test.
	delayFirstGC()
	if got := gcPercent(); got != lateGC {
		t.Fatalf("GC percent = %d, want %d", got, lateGC)
	}
	for range 1000 {
		if runtime.GC(); gcPercent() == usual {
			return
		}
	}
	t.Errorf("GC percent = %d after collections, want %d again", gcPercent(), usual)
}
