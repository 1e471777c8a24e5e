// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// Each test in this file lists the combinations of releases with which it passes. A combination has one letter for
// each node: "n" for a node that is upgraded, and "o" for a node that is not.

// This test checks that a refresh still finds a running service on a remote node after a parameter has changed in
// maintenance mode. The agent uses that parameter to identify the service.
func TestUpgradedRemoteNodeFindsServiceAfterParameterChange(t *testing.T) {
	t.Parallel()
	const maintenance = "crm_attribute -n maintenance-mode -v "
	for _, layout := range []string{"nnnn", "noon"} {
		t.Run(layout, func(t *testing.T) {
			runReleaseSteps(t, layout, "load REMOTE"+prefersNode4+maintenance+"true;"+
				"crm_resource -r a -p path -v /ab; crm_resource -r a --refresh;"+maintenance+"false")
		})
	}
}

// This test checks that a remote node is not fenced after a clean shutdown, even if it stays down until the
// connection has failed to start on every cluster node.
func TestUpgradedDCDoesNotFenceRemoteNodeAfterShutdown(t *testing.T) {
	inLayouts(t, "load REMOTE"+prefersNode4+"stop 4 &; pause 25 &; never FENCE", "nnnn", "nooo")
}
