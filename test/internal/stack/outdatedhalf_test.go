// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// In each scenario, four nodes split in half. The idle half survives its watchdog fencing. The other half has quorum, and
// one of its nodes stops its stack in maintenance mode, which leaves "db" running and retracts the node's watchdog
// record. When the idle half regains quorum, it must not rely on its old copy of that record.

// Node2 is replaced by a machine with an empty disk. In the baseline, it keeps its disk.
func TestLosersOfATieBreakDoNotStartAServiceTwiceAfterADiskIsReplaced(t *testing.T) {
	faulty := variant{text: `cluster nodes=4 fencing=watchdog auto-tie-breaker=yes
resource name=db prefer=node1
partition node=node3,node4 for=5m
maintenance via=node1 after=1m
shutdown node=node1 for=30m after=30s
power-off node=node2 for=4m disk=empty after=1m`}
	keepsGuarantees(t, faulty.without(" disk=empty"), faulty, nil)
}

// The split is the only fault. Node2 is stopped, and removed after the split has ended. In the baseline, it starts again.
func TestLosersOfATieBreakDoNotStartAServiceTwiceAfterANodeIsRemoved(t *testing.T) {
	const steps = `cluster nodes=4 fencing=watchdog auto-tie-breaker=yes
resource name=db prefer=node1
partition node=node3,node4 for=5m
maintenance via=node1 after=1m
shutdown node=node1 for=30m after=30s
`
	keepsGuarantees(t,
		variant{text: steps + "shutdown node=node2 for=4m after=1m"},
		variant{text: steps + "shutdown node=node2 for=30m after=1m\nremove-node node=node2 via=node3 after=4m"}, nil)
}

// There is no tie breaker. A fifth node gives quorum to one half, and is removed again. Node4 is then replaced.
func TestIdleHalfDoesNotStartAServiceTwiceAfterTheOtherHalfRanWithAnAddedNode(t *testing.T) {
	faulty := variant{text: `cluster nodes=4 fencing=watchdog
resource name=db prefer=node3
partition node=node1,node2 for=12m
add-node after=2m
maintenance via=node3 after=3m
shutdown node=node3 for=30m after=30s
remove-node node=node5 after=1m
power-off node=node4 for=7m disk=empty after=1m`}
	keepsGuarantees(t, faulty.without(" disk=empty"), faulty, nil)
}
