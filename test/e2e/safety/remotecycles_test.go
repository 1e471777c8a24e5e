// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// stepsPowerCycle cuts the power of all machines, and then waits for the service.
const stepsPowerCycle = "|idle|file up.svc.*|off 1|off 2|off 3|off 4|remote|start 1|start 2|start 3|online|file up.svc.*"

// The cluster has a remote node with one prerequisite, an unrelated guest, and an unrelated service.
func TestColdStartWithRemoteNodeAndGuest(t *testing.T) {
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

// The connection needs the first member of a group, and has an optional order after the whole group.
func TestColdStartWithOptionalOrderAfterGroup(t *testing.T) {
	const setup = tracedRemote + tracedService + "location home svc 200: node1" + stepsRemoteLink +
		"|load primitive extra ocf:test:traced\ngroup net link extra|idle|load order route Mandatory: link node4\nlocation here link -inf: node4\n"
	runNestedCases(t, map[string]string{
		"control":  setup + stepsPowerCycle,
		"optional": setup + "order turn Optional: net node4" + stepsPowerCycle,
	})
}
