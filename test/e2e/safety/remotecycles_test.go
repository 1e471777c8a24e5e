// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// stepsPowerCycle powers all machines off and on again, and then waits until the service runs.
const stepsPowerCycle = "|idle|file up.svc.*|off 1|off 2|off 3|off 4|remote|start 1|start 2|start 3|online|file up.svc.*"

// This test checks that a service starts after all machines have lost power. The cluster also has a guest node,
// and a remote node whose connection has a prerequisite. The service does not depend on either node.
func TestColdStartSucceedsWithRemoteNodeAndGuest(t *testing.T) {
	const setup = tracedRemote + tracedGuest + tracedService + "location home svc 200: node1" + stepsRemoteLink
	runNestedCases(t, map[string]string{
		"control": setup + "|load location away vm -inf: node4" + stepsPowerCycle,
		"plain":   setup + stepsPowerCycle,
		"free":    setup + "|load location pin link 100: node2|idle|crm configure delete host" + stepsPowerCycle,
		"pinned":  setup + "|load location pin link 100: node2" + stepsPowerCycle,
		"banned":  setup + "|load location pin link -inf: g" + stepsPowerCycle,
		"shared":  setup + "|load location pin link 100: node2|idle|load order uplink Mandatory: link vm" + stepsPowerCycle,
	})
}

// This test checks that a service starts after all machines have lost power. The connection to a remote node is
// part of two order constraints. A mandatory constraint starts the connection after the first member of a group,
// and an optional constraint starts it after the whole group.
func TestColdStartSucceedsIfRemoteConnectionIsOrderedAfterAGroup(t *testing.T) {
	const setup = tracedRemote + tracedService + "location home svc 200: node1" + stepsRemoteLink +
		"|load primitive extra ocf:test:traced\ngroup net link extra|idle|load order route Mandatory: link node4\nlocation here link -inf: node4\n"
	runNestedCases(t, map[string]string{
		"control":  setup + stepsPowerCycle,
		"optional": setup + "order turn Optional: net node4" + stepsPowerCycle,
	})
}
