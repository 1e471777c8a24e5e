// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that an upgraded remote node stops a service with the parameters that the service was started with.
// Node2 hosts the connection and runs an older release. A refresh has overwritten the start's history entry with a
// probe, so the controller on node2 requests the stop with the new parameters. The remote node's executor still knows
// the old parameters. In the control case, node2 is upgraded too.
func TestUpgradedRemoteNodeStopsRefreshedServiceUnderOlderHolder(t *testing.T) {
	t.Parallel()
	const steps = "load REMOTE | location c node4 100: node2" + prefersNode4 + "runs a-node4;" +
		"crm_resource -r a --refresh; crm_resource -r a -p path -v /ab; runs a-node4b"
	for title, layout := range map[string]string{"control": "nnnn", "older holder": "nonn"} {
		t.Run(title, func(t *testing.T) { runReleaseSteps(t, layout, steps) })
	}
}
