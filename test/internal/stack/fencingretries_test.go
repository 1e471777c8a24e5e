// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks that old fencing failures do not count toward stonith-max-attempts once their cause has ended.
// A stop fails on node3 while the fence device is broken, and the administrator cleans up the failure. Half an
// hour later, node3 loses power, and the device fails for a few seconds. In the control case, no stop fails.
func TestPastFencingFailuresDoNotCountTowardLimit(t *testing.T) {
	const failure = "fail-action resource=web action=stop how=error times=1\n"
	v := variant{text: `cluster nodes=3
resource name=web prefer=node3
break-device device=switch how=fails for=8m
` + failure + `set resource=web after=1s
cleanup resource=web after=7m
break-device device=switch how=fails for=5s after=30m
power-off node=node3 for=30m after=0s`}
	keepsGuarantees(t, v.without(failure), v, func(trace string) string {
		if _, later, _ := strings.Cut(trace, "STEP power-off"); strings.Contains(later, "giving up on fencing") {
			return "the DC gave up after the first failed attempt"
		}
		return ""
	})
}

// This test checks that a new DC ignores old fencing failures when it applies stonith-max-attempts. A stop fails on the
// remote node while the fence device is broken, and the administrator cleans up the failure. Much later, the remote
// node loses power, and the device fails for a short time. Between the two incidents, the DC is shut down, except in
// the control case.
func TestNewDCIgnoresPastFencingFailures(t *testing.T) {
	const change = "shutdown node=dc for=2h after=5m\n"
	v := variant{text: `cluster nodes=3
remote
resource name=web prefer=far
break-device device=switch how=fails for=8m
fail-action resource=web action=stop how=error times=1
set resource=web after=1s
cleanup resource=web after=7m
` + change + `break-device device=switch how=fails for=70s after=30m
power-off node=far for=30m after=0s`}
	keepsGuarantees(t, v.without(change), v, func(trace string) string {
		_, later, _ := strings.Cut(trace, "STEP power-off")
		switch {
		case strings.Contains(later, "giving up on fencing"):
			return "the DC gave up after the first failed attempt"
		case !strings.Contains(later, "fencing failed"):
			return "no fencing has failed"
		}
		return ""
	})
}
