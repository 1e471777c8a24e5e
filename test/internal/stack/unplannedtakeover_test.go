// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// checkNotFencedAfter fails the test if a fence agent starts against node3 after the given step has ended the cause.
func checkNotFencedAfter(t *testing.T, text, step string) {
	t.Helper()
	for _, timing := range []int{0, 7} {
		trace, failure := variant{text: text}.play(t, timing)
		if failure != nil {
			t.Errorf("timing %d: %v", timing, failure)
		}
		before, after, found := strings.Cut(trace, "STEP "+step)
		if !found || !strings.Contains(before, "the fence agent starts: reboot node3") {
			t.Fatalf("timing %d: the fencing has not begun before the step %q", timing, step)
		}
		for line := range strings.Lines(after) {
			if strings.Contains(line, "the fence agent starts: reboot node3") || strings.Contains(line, "the fence agent starts: off node3") ||
				strings.Contains(line, "node3 goes down") {
				t.Errorf("timing %d: the cause has ended, but: %s", timing, strings.TrimSpace(line))
			}
		}
	}
}

// The cause of a fencing ends while its first agent is running, and the DC plans again without the fencing. The DC, which
// also runs the agent, then fails. The new DC must not start another agent against the healthy node. The controls keep the DC.
func TestNewDCDoesNotResumeAFencingWhoseCauseHasEnded(t *testing.T) {
	const (
		// The first level never succeeds for a running node, like fence_kdump. The first fault is that of the resource.
		cleanup = `cluster nodes=4
device kind=switch level=1 time=90s
device kind=strips level=2 time=1s
resource name=web prefer=node3 on-fail=fence
crash-service resource=web
cleanup resource=web on=fence after=3s
`
		// The cause is a command, and the first fault is that of the device.
		ticket = `cluster nodes=4
device kind=switch time=1s
resource name=web prefer=node3 ticket=fence
ticket
break-device device=switch how=hangs for=10s
ticket revoke=1 after=1s
ticket on=fence after=3s
`
		powerLoss = "power-off node=dc for=200s after=20s\n"
		crash     = "kill node=dc daemon=crmd after=20s\n"
	)
	for _, c := range []struct{ name, text, step string }{
		{"control with a cleanup", cleanup, "cleanup"},
		{"control with a ticket", ticket, "ticket on=fence"},
		{"cleanup and power loss", cleanup + powerLoss, "cleanup"},
		{"cleanup and crash", cleanup + crash, "cleanup"},
		{"ticket and power loss", ticket + powerLoss, "ticket on=fence"},
		{"ticket and crash", ticket + crash, "ticket on=fence"},
	} {
		t.Run(c.name, func(t *testing.T) { checkNotFencedAfter(t, c.text, c.step) })
	}
}
