// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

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
