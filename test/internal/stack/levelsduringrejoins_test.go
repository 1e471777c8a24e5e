// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"strings"
	"testing"
)

// This test checks that a node that keeps rejoining does not keep a fencing from its second level. A remote node of a
// two-node cluster loses power, and the device of its first level hangs. Node2 restarts its stack every 40 s, which is
// less than the device's timeout. Node1 is the DC throughout.
func TestSecondFencingLevelRunsWhileNodeKeepsRejoining(t *testing.T) {
	const text = `cluster nodes=2
device kind=switch
device kind=strips
remote
resource name=web prefer=far
write
break-device device=switch how=hangs for=30m
power-off node=far for=30m
`
	restarts := strings.Repeat("shutdown node=node2 for=5s after=40s\n", 12)
	keepsGuarantees(t, variant{text: text}, variant{text: text + restarts}, func(trace string) string {
		before, _, found := strings.Cut(trace, "the fence agent starts: off far with strips-a")
		if n := strings.Count(before, "the fence agent starts: reboot far with switch"); !found || n > 2 {
			return fmt.Sprintf("the hung first level was tried %d times before the second level", n)
		}
		return ""
	})
}
