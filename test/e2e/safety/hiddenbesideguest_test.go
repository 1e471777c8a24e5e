// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that the cluster does not stop the resource "app" too early. A service depends on app, and might
// still be running in a disconnected guest node. The resource app runs on node2, and is itself ordered after a clone
// that runs on every node.
//
// In maintenance mode, an administrator refreshes the service. A network outage disconnects the guest before the
// probe of the service has finished. The administrator then disables both app and the guest's container, and ends
// maintenance mode. The container must stop before app stops.
func TestPrerequisiteKeepsRunningUntilDisconnectedGuestHasStopped(t *testing.T) {
	const (
		guest = serviceInGuest + "primitive app ocf:test:traced params serves=up.svc\nlocation near app inf: node2\n" +
			"primitive p ocf:test:traced params many=1\nclone all p\norder first Mandatory: all app\norder second Mandatory: app svc" +
			stepsMaintenance + "|sh echo 5 >slow.monitor.svc"
		rest = "|drop ip daddr 127.0.0.15|sleep 42|heal|sleep 3" +
			"|crm resource meta app set target-role Stopped|crm resource meta vm set target-role Stopped" + stepsResume +
			"|event stop app|event stop vm"
	)
	runNestedCases(t, map[string]string{
		"control": guest + rest,
		"refresh": guest + "|crm resource refresh svc" + rest,
	})
}
