// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"fmt"
	"testing"
)

// This test checks that one monitor with role=Stopped cannot hide the second copy that another one has found.
func TestSecondCopyIsStoppedWhicheverMonitorFindsIt(t *testing.T) {
	const text = `option dc-version=2.1.5-quorate
node n1
node n2
primitive db op.monitor=7s,role=Stopped op.monitor=60s,role=Stopped
location l db n1 100
ran n1 db start
ran n2 db monitor rc=7 target=7
ran n2 db monitor interval=7s rc=%d target=7
ran n2 db monitor interval=60s rc=%d target=7
`
	for _, c := range []struct{ first, second int }{{7, 7}, {0, 7}, {7, 0}, {1, 7}} {
		steps := runnableSteps(graphFor(t, fmt.Sprintf(text, c.first, c.second)))
		if want := c.first != 7 || c.second != 7; hasStep(steps, "stop db on n2") != want {
			t.Errorf("after the exit codes %d and %d, the steps are %q; want a stop on n2: %t", c.first, c.second, steps, want)
		}
	}
}
