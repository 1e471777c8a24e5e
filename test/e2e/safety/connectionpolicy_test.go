// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that the clean shutdown of a remote node does not get the cluster nodes fenced. Each of them
// tries to connect to the absent node, and the failed attempt must not be taken for a fault of the cluster node.
func TestShutdownOfRemoteNodeFencesNoClusterNode(t *testing.T) {
	const steps = tracedRemote + tracedService + "location far svc 200: node4|sh kill $(cat remote.pid)|sleep 22|calm"
	runWalkCases(t, map[string]string{
		"control": steps,
		"default": "op_defaults on-fail=fence\n" + steps,
	})
}

// This test checks that the loss of a remote node with a bundle replica does not get a cluster node fenced. That
// cluster node only holds the connections to the remote node and to the replica.
func TestLossOfRemoteNodeWithReplicaFencesNoClusterNode(t *testing.T) {
	const steps = tracedRemote + tracedService + serviceBundle + "location far box 200: node4|file up.svc.*@node4|off 4|wait 25000|" +
		"event fencing node4|never fencing node1|never fencing node2|never fencing node3"
	runWalkCases(t, map[string]string{
		"control": steps,
		"default": "op_defaults on-fail=fence\n" + steps,
	})
}
