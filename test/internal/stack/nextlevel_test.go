// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks that the DC tries the second fencing level if the first level fails or falsely reports success.
// The target has lost its controller but stays in the ring. The DC can therefore see that the first level has not
// switched the target off.
func TestNextFencingLevelRunsAfterFalseSuccess(t *testing.T) {
	for _, how := range []string{"fails", "lies"} {
		t.Run("the first device "+how, func(t *testing.T) {
			trace, failure := variant{text: `cluster nodes=3
device kind=switch
device kind=strips
resource name=web prefer=node3
break-device device=switch how=` + how + ` for=20m
kill node=node3 daemon=crmd for=15m`}.play(t, 0)
			if failure != nil {
				t.Error(failure)
			}
			if !strings.Contains(trace, "starts: off node3 with strips-a") {
				t.Error("the working second level was never tried")
			}
		})
	}
}

// This test checks that the cluster waits for a fence device's configured delay only once. Both levels fail, and
// other nodes retry the device without the delay. One wait is enough, because the delay only serves to decide a
// fencing race between two halves of the cluster.
func TestFenceDelayIsNotRepeatedOnRetry(t *testing.T) {
	trace, failure := variant{text: `cluster nodes=5
device kind=switch delay=30s
device kind=strips
resource name=web prefer=node3
break-device device=switch how=fails for=20m
break-device device=strips-a how=fails for=2m after=1s
partition node=node3 for=10m after=1s`}.play(t, 0)
	if failure != nil {
		t.Error(failure)
	}
	trace, _, _ = strings.Cut(trace, "Operation 'reboot' targeting node3") // Count only the first operation's runs.
	const order = "target node3 device switch action reboot delay "
	if delayed, immediate := strings.Count(trace, order+"30s"), strings.Count(trace, order+"0s"); delayed != 1 || immediate != 3 {
		t.Errorf("the device ran %d times with its delay and %d times without it, want 1 and 3", delayed, immediate)
	}
}
