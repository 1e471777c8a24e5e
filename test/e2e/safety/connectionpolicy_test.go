// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that the clean shutdown of a remote node does not get any cluster node
// fenced. Each cluster node tries to connect to the remote node and fails. These failures must
// not count as faults of the cluster nodes, even if op_defaults sets on-fail=fence.
func TestShutdownOfRemoteNodeFencesNoClusterNode(t *testing.T) {
	const steps = tracedRemote + tracedService + "location far svc 200: node4|sh kill $(cat remote.pid)|sleep 22|calm"
	runWalkCases(t, map[string]string{
		"control": steps,
		"default": "op_defaults on-fail=fence\n" + steps,
	})
}

// This test checks that no cluster node is fenced when a remote node that runs a bundle
// replica is lost. A cluster node runs the connections to the remote node and to the replica,
// but is not at fault when those connections fail.
func TestLossOfRemoteReplicaFencesNoClusterNode(t *testing.T) {
	const steps = tracedRemote + tracedService + serviceBundle + "location far box 200: node4|file up.svc.*@node4|off 4|wait 25000|" +
		"event fencing node4|never fencing node1|never fencing node2|never fencing node3"
	runWalkCases(t, map[string]string{
		"control": steps,
		"default": "op_defaults on-fail=fence\n" + steps,
	})
}
