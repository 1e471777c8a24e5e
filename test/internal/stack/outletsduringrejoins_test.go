// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"strings"
	"testing"
)

// This test checks that a node that keeps rejoining does not keep a fencing level from its second outlet. A remote
// node of a two-node cluster loses power. It has two power supplies, and each switch takes 45 s. Node2 restarts its
// stack every 40 s.
func TestSecondOutletIsSwitchedWhileNodeKeepsRejoining(t *testing.T) {
	const text = `cluster nodes=2
device kind=strips time=45s
remote
resource name=web prefer=far
write
power-off node=far for=60m
`
	restarts := strings.Repeat("shutdown node=node2 for=5s after=40s\n", 20)
	keepsGuarantees(t, variant{text: text}, variant{text: text + restarts}, func(trace string) string {
		before, _, found := strings.Cut(trace, "the fence agent starts: off far with strips-b")
		// The level may begin again once. Node2's attempts are ignored, because its own shutdown ends them.
		if n := strings.Count(before, "node1 the fence agent starts: off far with strips-a"); !found || n > 2 {
			return fmt.Sprintf("node1 switched the first outlet off %d times before the second one", n)
		}
		return ""
	})
}
