// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
)

func TestFailedAttemptsDoNotIncreaseFencingBackoff(t *testing.T) {
	const takes = 30 * time.Second
	overtaken := fencing.Event{Target: "n1", Action: "reboot", State: fencing.StateSuccess, Back: true}
	failed := fencing.Event{Target: "n1", Action: "reboot", State: fencing.StateFailed}
	for _, failures := range []int{0, 100} {
		o, now := overtakenFencings{}, time.Duration(0)
		attempt := func(result fencing.Event) {
			o.noteRequest("n1", now)
			now += takes
			o.noteResult(result, now)
		}
		attempt(overtaken)
		for range failures {
			attempt(failed)
		}
		attempt(overtaken)
		if got := o.pause("n1", now); got != takes {
			t.Errorf("after %d failures, the pause is %v, want %v", failures, got, takes)
		}
	}
}
