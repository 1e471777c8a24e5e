// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// Release 70c3bf3 fails these tests. They show which nodes must be upgraded to pass them.

// A parameter that identifies a service changes in maintenance mode. A refresh must still find the running service.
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

// A remote node shuts down cleanly and stays down until every node has failed to connect it. It must not be fenced.
func TestUpgradedDCDoesNotFenceRemoteNodeAfterShutdown(t *testing.T) {
	inLayouts(t, "load REMOTE"+prefersNode4+"stop 4 &; pause 25 &; never FENCE", "nnnn", "nooo")
}
