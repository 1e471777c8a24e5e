// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib/cibtest"
)

func TestRateLimiterAddsDelayOnlyAfterBurst(t *testing.T) {
	var p rateLimiter
	now := time.Hour
	for range 2 { // an idle period restores the burst allowance
		for i := range paceBurst {
			if wait := p.reserve(now, paceStep); wait != 0 {
				t.Fatalf("turn %d waits %v", i, wait)
			}
		}
		for range 1000 {
			if wait := p.reserve(now, paceStep); wait != paceStep {
				t.Fatalf("a turn in a flood waits %v", wait)
			}
		}
		now += (paceBurst + 1) * paceStep
	}
}

func TestRateLimiterDoesNotDelayWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := start(t, cibtest.NewNet().Bus(1, "node1"), t.TempDir(), &logBuffer{})
		began := time.Now()
		for i := range 3 * paceBurst {
			if err := create(t.Context(), e, "r"+strconv.Itoa(i)); err != nil {
				t.Fatal(err)
			}
		}
		if waited := time.Since(began); waited != 0 {
			t.Errorf("timers took %v", waited)
		}
	})
}
