// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test adds a remote node whose connection cannot start, because its prerequisite is disabled. A service that runs
// on a cluster node must not be stopped for a move to that node. That also holds if the node has an attribute, which
// gives it an entry in the nodes section.
func TestServiceKeepsRunningBesideRemoteNodeThatWasNeverConnected(t *testing.T) {
	const (
		disabled = "primitive base ocf:test:traced meta target-role=Stopped\n"
		added    = "|load " + connectionAfterBase + "location far svc 200: node4|sleep 3|sh ls up.svc.*"
		runs     = "|sleep 6|sh ls up.svc.*"
	)
	runWalkCases(t, map[string]string{
		"control":   tracedService + disabled + added + runs,
		"attribute": tracedService + disabled + added + "|load node node4:remote attributes rack=1" + runs,
	})
}

// This test restarts the whole cluster while the connection of an idle remote node cannot start. Startup fencing is off.
// The service must start, or the status must say what blocks it.
func TestStatusExplainsBlockedConnectionWithoutStartupFencing(t *testing.T) {
	const (
		config = connectionAfterBase + tracedService + "primitive base ocf:test:traced\nlocation far svc 200: node4\n"
		script = "|crm resource stop base|idle|stop 1|stop 3|stop 2|start 1|start 2|start 3|online|sleep 15" +
			"|sh ls up.svc.* && exit; QUORATE_ROOT=$PWD/node2 quorate crm_mon -1 >status; grep -i block status"
	)
	runWalkCases(t, map[string]string{
		"control":            config + "property startup-fencing=true" + script,
		"no startup fencing": config + "property startup-fencing=false" + script,
	})
}
