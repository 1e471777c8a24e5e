// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// In each scenario of this file, a network split divides four nodes into an active half and an idle half. The idle
// half runs no resources, so its watchdogs do not reset its nodes. The active half has quorum and runs the
// resource "db". In maintenance mode, an administrator stops the cluster stack on the node that runs "db", and
// "db" keeps running. That node therefore retracts its watchdog record. (The watchdog record is the CIB entry that
// allows other nodes to rely on a node's watchdog for fencing.)
//
// The idle half has an outdated CIB, which still contains the watchdog record. When the idle half regains quorum,
// it must not rely on that record. Otherwise it would start "db" a second time.

// This test checks that the idle half of a split cluster does not start "db" a second time after a disk has been
// replaced. The idle half (node3 and node4) loses the tie-break. Node2, in the active half, later boots with an
// empty disk. In the control case, node2 keeps its disk.
func TestReplacingADiskDoesNotDuplicateServiceInSplitCluster(t *testing.T) {
	faulty := variant{text: `cluster nodes=4 fencing=watchdog auto-tie-breaker=yes
resource name=db prefer=node1
partition node=node3,node4 for=5m
maintenance via=node1 after=1m
shutdown node=node1 for=30m after=30s
power-off node=node2 for=4m disk=empty after=1m`}
	keepsGuarantees(t, faulty.without(" disk=empty"), faulty, nil)
}

// This test checks that the idle half of a split cluster does not start "db" a second time after a node has been
// removed. The idle half (node3 and node4) loses the tie-break, and the network split is the only fault. An
// administrator shuts down node2, in the active half, and removes node2 from the cluster after the split has
// ended. In the control case, node2 starts again instead of being removed.
func TestRemovingANodeDoesNotDuplicateServiceAfterClusterSplit(t *testing.T) {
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

// This test checks that the idle half of a split cluster does not start "db" a second time after a node has been
// added temporarily. The cluster has no tie breaker. An administrator adds node5, which gives quorum to the active
// half (node3 and node4), and later removes node5 again. Node4 then boots with an empty disk.
func TestAddingANodeDoesNotDuplicateServiceInSplitCluster(t *testing.T) {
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
