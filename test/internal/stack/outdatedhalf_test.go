// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// In each scenario of this file, a network split divides four nodes into two halves. One half runs no resources,
// and therefore is not reset by its watchdogs. The active half has quorum. A node in the active half stops its
// cluster stack in maintenance mode, which leaves "db" running on that node. The node therefore retracts its
// watchdog record, which is the CIB entry that allows other nodes to rely on the node's watchdog for fencing.
//
// The idle half still has an outdated CIB in which the record is set. When the idle half regains quorum, it must
// not rely on that record, or it would start "db" a second time.

// In this test, the idle half loses the tie-break, and node2 of the active half is later replaced by a machine
// with an empty disk. The idle half must not start "db" a second time. In the control case, node2 keeps its disk.
func TestOutdatedPartitionStartsNoDuplicateAfterDiskReplacement(t *testing.T) {
	faulty := variant{text: `cluster nodes=4 fencing=watchdog auto-tie-breaker=yes
resource name=db prefer=node1
partition node=node3,node4 for=5m
maintenance via=node1 after=1m
shutdown node=node1 for=30m after=30s
power-off node=node2 for=4m disk=empty after=1m`}
	keepsGuarantees(t, faulty.without(" disk=empty"), faulty, nil)
}

// In this test, the idle half loses the tie-break, and the network split is the only fault. Node2 of the active
// half is shut down, and is removed from the cluster after the split has ended. The idle half must not start "db"
// a second time. In the control case, node2 starts again instead of being removed.
func TestOutdatedPartitionStartsNoDuplicateAfterNodeRemoval(t *testing.T) {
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

// In this test, the cluster has no tie breaker. An administrator adds a fifth node, which gives quorum to the
// active half, and later removes that node again. Node4 of the active half is then replaced by a machine with an
// empty disk. The idle half must not start "db" a second time.
func TestOutdatedPartitionStartsNoDuplicateAfterNodeAddition(t *testing.T) {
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
