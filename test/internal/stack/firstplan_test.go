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

// takeoverFaults lists ways to lose or disturb the DC. Each step lacks the time at which it happens.
var takeoverFaults = []string{
	"kill node=dc daemon=crmd", "kill node=dc daemon=cibd for=2m", "hang node=dc daemon=crmd for=40s",
	"power-off node=dc for=200s", "partition node=dc for=100s", "shutdown node=dc for=100s",
}

// The DC changes while the first level of a fencing runs, and that level then fails. The fencing is still needed, so the
// new DC must complete it. The simulation checks all guarantees.
func TestNewDCCompletesANeededFencing(t *testing.T) {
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

// The cause of a fencing ends while its first level runs, and the DC changes shortly before that level fails. The new DC
// must not start another agent against the healthy node.
func TestNewDCDropsAnUnneededFencingAfterAnyTakeover(t *testing.T) {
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
