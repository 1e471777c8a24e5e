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
