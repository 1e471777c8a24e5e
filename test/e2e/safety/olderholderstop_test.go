// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that an upgraded remote node stops a service with the parameters that it was started with, even
// if an older release holds the connection. A refresh has replaced the record of the start with that of a probe, so
// the older controller orders the stop with the new parameters. The remote node's executor still knows the old ones.
// The connection runs on node2. In the control case, that node is upgraded too.
func TestUpgradedRemoteNodeStopsRefreshedServiceUnderOlderHolder(t *testing.T) {
	t.Parallel()
	const steps = "load REMOTE | location c node4 100: node2" + prefersNode4 + "runs a-node4;" +
		"crm_resource -r a --refresh; crm_resource -r a -p path -v /ab; runs a-node4b"
	for title, layout := range map[string]string{"control": "nnnn", "older holder": "nonn"} {
		t.Run(title, func(t *testing.T) { runReleaseSteps(t, layout, steps) })
	}
}
