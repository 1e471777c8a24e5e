// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// The connection to node4 is ordered after the resource "base".
const connectionAfterBase = tracedRemote + "order first Mandatory: base node4\n"

// This test adds a remote node whose connection cannot start, because its prerequisite does not. A service that runs on
// a cluster node must not be stopped for a move to that node, and a new service must start on a cluster node.
func TestNewRemoteNodeWithBlockedConnectionGetsNoResources(t *testing.T) {
	const (
		disabled = "primitive base ocf:test:traced meta target-role=Stopped\n"
		prefers  = "location far svc 200: node4"
		runs     = "|sleep 8|sh ls up.svc.*"
	)
	runWalkCases(t, map[string]string{
		"control":         tracedService + disabled + "|load " + tracedRemote + "colocation beside inf: node4 base\n" + prefers + runs,
		"running service": tracedService + disabled + "|load " + connectionAfterBase + prefers + runs,
		"failing prerequisite": tracedService + "|sh touch fail.start.base.node1 fail.start.base.node2 fail.start.base.node3" +
			"|load primitive base ocf:test:traced\n" + connectionAfterBase + prefers + runs,
		"no preference": disabled + "primitive filler ocf:test:traced\nclone fillers filler meta clone-max=3" +
			"|load " + connectionAfterBase + "|sleep 2|load " + tracedService + runs,
	})
}

// This test restarts the whole cluster while the connection of an idle remote node cannot start, because its
// prerequisite is disabled. The service must start, or the status must say what blocks it. In the control case, the
// service prefers a cluster node.
func TestStatusExplainsBlockedConnectionAfterColdStart(t *testing.T) {
	const (
		config = connectionAfterBase + tracedService + "primitive base ocf:test:traced\n"
		script = "|crm resource stop base|idle|stop 1|stop 3|stop 2|start 1|start 2|start 3|online|sleep 15" +
			"|sh ls up.svc.* && exit; QUORATE_ROOT=$PWD/node2 quorate crm_mon -1 >status; grep -i block status"
	)
	runWalkCases(t, map[string]string{
		"control":             config + "location home svc 200: node1" + script,
		"prefers remote node": config + "location far svc 200: node4" + script,
	})
}
