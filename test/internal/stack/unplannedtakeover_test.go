// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// checkNotFencedAfter runs a scenario in which the cluster begins to fence node3. The given step of the scenario
// removes the reason for the fencing. The test fails if, after that step, another fence agent starts against node3
// or node3 goes down.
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

// This test checks that a new DC does not resume a fencing that is no longer needed. While the first fence agent
// is running against node3, an administrator removes the reason for the fencing. The DC runs the scheduler again,
// and the new transition contains no fencing. The DC, which is also the node that runs the fence agent, then
// fails. The new DC must not start another fence agent against node3, which is healthy. In the control cases, the
// DC does not fail.
func TestNewDCDoesNotResumeObsoleteFencing(t *testing.T) {
	const (
		// In this scenario, a failed resource causes the fencing, and a cleanup removes that cause. The first
		// fencing level never succeeds against a running node, as is the case with fence_kdump.
		cleanup = `cluster nodes=4
device kind=switch level=1 time=90s
device kind=strips level=2 time=1s
resource name=web prefer=node3 on-fail=fence
crash-service resource=web
cleanup resource=web on=fence after=3s
`
		// In this scenario, revoking a ticket causes the fencing, and granting the ticket again removes that
		// cause. No resource fails, but the fence device hangs.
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
