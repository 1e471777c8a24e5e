// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that a guest node keeps running after its former host has died during maintenance. In
// maintenance mode, an administrator migrates the guest by hand, as the documentation describes. The former host
// then dies, and the maintenance ends.
func TestGuestSurvivesLossOfFormerHostDuringMaintenance(t *testing.T) {
	moved := movableGuest("allow-migrate=true") +
		"|load primitive app ocf:test:traced\nlocation near app inf: node2\norder needs Mandatory: svc app|idle|sh echo 3 >slow.stop.app" +
		stepsMaintenance + "|sh mv up.vm.node3 up.vm.node1|crm resource refresh vm|load location away vm 500: node1|idle"
	const resume = stepsResume + "|sleep 5|never ends the guest"
	runNestedCases(t, map[string]string{
		"control": moved + resume,
		"loss":    moved + losesHost("3") + "|sleep 10" + resume,
	})
}

// This test checks that a resource does not start while the cluster is reconnecting to a guest node. The resource
// depends on a service in that guest. The guest fails during maintenance and is disconnected. After the maintenance, an
// unrelated change causes another scheduler run while the connection is starting.
func TestDependentDoesNotStartWhileClusterReconnectsToGuest(t *testing.T) {
	const lost = serviceInGuest + "primitive app ocf:test:traced params needs=up.svc meta target-role=Stopped\n" +
		"location near app inf: node2\norder needs Mandatory: svc app" + stepsMaintenance +
		"|sh kill -9 $(cat up.vm.node3); rm up.svc.*|sleep 38|crm resource meta app set target-role Started" + stepsResume + "|never start app"
	runNestedCases(t, map[string]string{
		"control":  lost + "|sleep 6",
		"new plan": lost + "|crm_attribute -N node1 -n unrelated -v 1|sleep 6",
	})
}

// This test checks that a resource does not start until its prerequisite, a service in a guest node, is running again.
// The guest fails while its container is in maintenance. An administrator cleans up the failures and then ends the
// maintenance.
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

// This test checks that a guest node's service stops only after a dependent resource on another node has stopped.
// During maintenance, a network outage disconnects the healthy guest, and an administrator puts its host in
// standby. The guest therefore has to stop when the maintenance ends.
func TestDisconnectedGuestStopsAfterDependents(t *testing.T) {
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

// This test checks that a resource does not start while the cluster is reconnecting to a remote node. The resource
// depends on a service on that node. The remote node dies during maintenance and is disconnected. After the
// maintenance, an unrelated change causes another scheduler run while the connection is starting.
func TestDependentDoesNotStartWhileClusterReconnectsToRemoteNode(t *testing.T) {
	const lost = "primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op monitor interval=2s timeout=6s\n" +
		tracedService + "location far svc 200: node4\nprimitive app ocf:test:traced params needs=up.svc meta target-role=Stopped\n" +
		"location near app inf: node2\norder needs Mandatory: svc app" + stepsMaintenance +
		"|off 4|sleep 12|crm resource meta app set target-role Started" + stepsResume + "|never start app"
	runNestedCases(t, map[string]string{
		"control":  lost + "|sleep 6",
		"new plan": lost + "|crm_attribute -N node1 -n unrelated -v 1|sleep 6",
	})
}
