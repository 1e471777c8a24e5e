// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengined

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/readings"
)

func TestSlowDiagnosisLeavesNoGapInConditions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs := 0
		r := &refresher{clock: clock.Runtime(), compute: func(context.Context) readings.Conditions {
			runs++
			<-time.After(20 * time.Second)
			return readings.Conditions{Resources: make([]readings.Condition, runs)}
		}}
		defer r.computing.Wait()
		for scrape, wantRun := range []int{0, 0, 1, 1, 2} {
			began := time.Now()
			got := r.conditions(t.Context())
			if len(got.Resources) != wantRun || got.Failed != (wantRun == 0) || time.Since(began) > maxRefreshWait {
				t.Errorf("scrape %d: got %+v after %v, want the result of run %d", scrape, got, time.Since(began), wantRun)
			}
			<-time.After(13 * time.Second)
		}
	})
}
