// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

// takeoverFaults lists scenario steps that kill, suspend, disconnect or shut down the DC. Each test appends the
// arguments that say when the step happens.
var takeoverFaults = []string{
	"kill node=dc daemon=crmd", "kill node=dc daemon=cibd for=2m", "hang node=dc daemon=crmd for=40s",
	"power-off node=dc for=200s", "partition node=dc for=100s", "shutdown node=dc for=100s",
}

// This test checks that a new DC completes a fencing that is still needed. The DC changes while the device in the
// first fencing level is running, and that level then fails. The test relies on the simulation's checkers to
// detect any violated guarantee.
func TestNewDCCompletesNecessaryFencing(t *testing.T) {
	causes := map[string]string{
		"power loss":     "resource name=web prefer=nodeN\npower-off node=nodeN for=20m\n",
		"partition":      "resource name=web prefer=nodeN\npartition node=nodeN for=20m\n",
		"failed monitor": "resource name=web prefer=nodeN on-fail=fence\ncrash-service resource=web\n",
		"ticket":         "resource name=web prefer=nodeN ticket=fence\nticket\nticket revoke=1\n",
		"remote node":    "remote\nresource name=web prefer=far\npartition node=far for=20m\n",
	}
	for _, nodes := range []int{3, 5} {
		for _, cause := range slices.Sorted(maps.Keys(causes)) {
			for _, fault := range takeoverFaults {
				t.Run(fmt.Sprint(nodes, " nodes, ", cause, ", ", fault), func(t *testing.T) {
					text := fmt.Sprintf("cluster nodes=%d\ndevice kind=switch level=1 time=90s\ndevice kind=strips level=2 time=1s\n", nodes) +
						strings.ReplaceAll(causes[cause], "nodeN", fmt.Sprint("node", nodes)) + fault + " on=fence after=20s\n"
					if _, failure := (variant{text: text}).play(t, 0); failure != nil {
						t.Errorf("%v\n%s", failure, text)
					}
				})
			}
		}
	}
}

// This test checks that a new DC abandons a fencing that is no longer needed. A resource with on-fail=fence fails,
// and an administrator cleans up the failure while the device in the first fencing level is running. The DC
// changes, and the first level then fails. The new DC must not start another fence agent against the healthy node.
func TestNewDCAbandonsUnnecessaryFencing(t *testing.T) {
	const cleanup = `cluster nodes=4
device kind=switch level=1 time=90s
device kind=strips level=2 time=1s
resource name=web prefer=node3 on-fail=fence
crash-service resource=web
cleanup resource=web on=fence after=3s
`
	for _, fault := range takeoverFaults {
		for _, delay := range []string{"1s", "20s", "56s"} {
			t.Run(fault+" after "+delay, func(t *testing.T) { checkNotFencedAfter(t, cleanup+fault+" after="+delay+"\n", "cleanup") })
		}
	}
}
