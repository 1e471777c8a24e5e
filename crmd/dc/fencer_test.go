// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

func TestFencingBackoffIsPerTarget(t *testing.T) {
	d := newController(view.New(view.Config{NewID: func() string { return "id" }}, step.Time{}))
	for i, target := range []string{"a", "b", "b", "b", "b"} {
		d.Fences.Record(0, fencing.Event{
			ID: string(rune('0' + i)), Client: fencing.Controller, Target: target, Action: "off", State: fencing.StateFailed,
		})
	}
	d.fencer.scheduleRetry("off", "a")
	d.fencer.scheduleRetry("off", "b")

	var fired []time.Duration
	for range 3 {
		var due time.Duration
		for _, a := range d.Take() {
			if timer, ok := a.(step.SetTimer); ok && timer.Name == timerRefence {
				due = timer.At
			}
		}
		if due > 0 {
			d.Now.Mono, fired = due, append(fired, due)
			d.Timer(timerRefence)
		}
	}
	if want := []time.Duration{max(time.Second, minRecheckDelay), 8 * time.Second}; !slices.Equal(fired, want) {
		t.Errorf("retried at %v, want %v", fired, want)
	}
}
