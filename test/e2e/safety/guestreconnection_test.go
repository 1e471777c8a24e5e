// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// A guest is migrated by hand in maintenance mode as documented, and its former host dies. When the maintenance ends,
// the healthy guest must keep running.
func TestGuestMigratedInMaintenanceModeSurvivesLossOfFormerHost(t *testing.T) {
	moved := movableGuest("allow-migrate=true") +
		"|load primitive app ocf:test:traced\nlocation near app inf: node2\norder needs Mandatory: svc app|idle|sh echo 3 >slow.stop.app" +
		stepsMaintenance + "|sh mv up.vm.node3 up.vm.node1|crm resource refresh vm|load location away vm 500: node1|idle"
	const resume = stepsResume + "|sleep 5|never ends the guest"
	runNestedCases(t, map[string]string{
		"control": moved + resume,
		"loss":    moved + losesHost("3") + "|sleep 10" + resume,
	})
}

// A guest hangs during maintenance and is disconnected. While the cluster tries to connect again, an unrelated change
// causes a new plan. A dependent of the guest's service must still wait for the connection.
func TestDependentWaitsWhileLostGuestIsBeingConnected(t *testing.T) {
	const lost = serviceInGuest + "primitive app ocf:test:traced params needs=up.svc meta target-role=Stopped\n" +
		"location near app inf: node2\norder needs Mandatory: svc app" + stepsMaintenance +
		"|sh kill -9 $(cat up.vm.node3); rm up.svc.*|sleep 38|crm resource meta app set target-role Started" + stepsResume + "|never start app"
	runNestedCases(t, map[string]string{
		"control":  lost + "|sleep 6",
		"new plan": lost + "|crm_attribute -N node1 -n unrelated -v 1|sleep 6",
	})
}

// A guest hangs while its container is in maintenance, and the administrator cleans up the failures. When the
// maintenance ends, a dependent of the guest's service must not start before that service is back.
func TestDependentWaitsAfterCleanupOfHungGuest(t *testing.T) {
	const lost = serviceInGuest + "primitive app ocf:test:traced params needs=up.svc\n" +
		"location near app inf: node2\norder needs Mandatory: svc app|crm resource maintenance vm on|idle" +
		"|sh kill -9 $(cat up.vm.node3); rm up.svc.*|sleep 42"
	const resume = "|sleep 30|never start app|crm resource maintenance vm off|sleep 8"
	runNestedCases(t, map[string]string{
		"control": lost + resume,
		"cleanup": lost + "|crm resource cleanup vm node3" + resume,
	})
}

// A network outage disconnects a healthy guest during maintenance, and its host is put in standby. When the
// maintenance ends, the guest's service must outlast a dependent on another node.
func TestGuestStopsAfterDependentsAfterOutageInMaintenance(t *testing.T) {
	const (
		guest = serviceInGuest + "primitive app ocf:test:traced\nlocation near app inf: node2\norder needs Mandatory: svc app" +
			"|sh echo 3 >slow.stop.app; sed -i 's/^stop)$/stop) if has up.svc.$r@$m \\&\\& has up.app.*; " +
			"then note VIOLATION: svc ends before app; fi/' ocf/test/traced" + stepsMaintenance
		leave = "|crm node standby node3" + stepsResume
	)
	runNestedCases(t, map[string]string{
		"control": guest + leave,
		"outage":  guest + "|drop ip daddr 127.0.0.15|sleep 42|heal|sleep 5" + leave,
	})
}

// A remote node dies during maintenance and is disconnected. While the cluster tries to connect again, an unrelated
// change causes a new plan. A dependent of the node's service must still wait.
func TestDependentWaitsWhileLostRemoteNodeIsBeingConnected(t *testing.T) {
	const lost = "primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op monitor interval=2s timeout=6s\n" +
		tracedService + "location far svc 200: node4\nprimitive app ocf:test:traced params needs=up.svc meta target-role=Stopped\n" +
		"location near app inf: node2\norder needs Mandatory: svc app" + stepsMaintenance +
		"|off 4|sleep 12|crm resource meta app set target-role Started" + stepsResume + "|never start app"
	runNestedCases(t, map[string]string{
		"control":  lost + "|sleep 6",
		"new plan": lost + "|crm_attribute -N node1 -n unrelated -v 1|sleep 6",
	})
}
