// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// All cluster nodes lose power while a service runs on a remote node. After the cold start, the prerequisite of the
// connection is disabled. The service is never probed on the remote node, and must not start a second time.
func TestUnprobedServiceRunsOnceBesideBlockedConnection(t *testing.T) {
	const (
		config = connectionAfterBase + tracedService + "primitive base ocf:test:traced\n" +
			"location far svc resource-discovery=never 200: node4\n"
		script = "|idle|file up.svc.node4|crm configure property maintenance-mode=true|idle|crm resource stop base|idle" +
			"|off 1|off 2|off 3|start 1|start 2|start 3|online|crm configure property maintenance-mode=false|sleep 8" +
			"|never VIOLATION"
	)
	runWalkCases(t, map[string]string{
		"control":            config + "property startup-fencing=true" + script,
		"no startup fencing": config + "property startup-fencing=false" + script,
		"colocated prerequisite": config + "primitive partner ocf:test:traced\norder late Mandatory: svc partner\n" +
			"colocation near inf: base partner" + script,
	})
}
