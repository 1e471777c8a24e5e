// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// A network outage disconnects a guest during maintenance, while its service is being probed after a refresh. The service
// needs app on node2, and app needs a clone that runs everywhere. Both app and the guest are then stopped. The service
// must not lose app while it runs.
func TestHiddenServiceInDisconnectedGuestEndsBeforeItsPrerequisite(t *testing.T) {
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
