// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that a service that was started by hand in a disabled guest node does not run twice. In
// maintenance mode, an administrator boots the guest, starts the service in it, and refreshes all resources. When
// the maintenance ends, the service must not start elsewhere until the guest's container has stopped.
func TestServiceWaitsUntilManuallyBootedGuestStops(t *testing.T) {
	const (
		guest = "primitive vm ocf:test:traced params guest=127.0.0.15 " +
			"meta remote-node=g remote-addr=127.0.0.15 migration-threshold=1 op monitor interval=2s\n" +
			"location only vm rule -inf: #uname ne node2\n" + tracedService + "location far svc 200: g\n|file up.svc.vm@node2" +
			"|crm resource stop svc|idle"
		attribute = "|crm_attribute -N g -n rack -v 1"
		fenced    = "|sh kill -9 $(cat up.vm.node2)|event stop vm|idle|crm resource stop vm|idle"
		stopped   = "|crm resource stop vm|idle"
		boot      = "|crm configure property maintenance-mode=true|idle|crm resource start svc|crm_resource --force-start -r vm" +
			"|file up.vm.node2|sh touch up.svc.vm@node2; echo 3 >slow.stop.vm"
		refresh = "|crm resource refresh|idle"
		gate    = `|sh sed -i 's/^monitor) /&while [ -e hold -a $r$m = vmnode2 ]; do touch held; sleep 0.02; done; /' ocf/test/traced; touch hold` +
			"|crm resource refresh|file held"
		resume = "|crm configure property maintenance-mode=false|idle|file up.svc.node*"
	)
	runWalkCases(t, map[string]string{
		"control":                       guest + stopped + boot + gate + "|sh rm hold|idle" + resume,
		"crmd restarts during probe":    guest + stopped + boot + gate + "|crash 2 crmd|sh rm hold|online|idle" + resume,
		"fenced":                        guest + attribute + fenced + boot + refresh + resume,
		"fenced and CIB replaced":       guest + attribute + fenced + boot + refresh + "|cibadmin --bump|edit|idle" + resume,
		"fenced and controller restart": guest + attribute + fenced + boot + refresh + "|crash 1 crmd|online|idle" + resume,
	})
}

// This test checks that the cluster connects to a guest node whose container has to move right after a probe. The
// probe finds the container running on the wrong host. At that time, the guest runs no resources and is not
// connected. After the container has moved, the service must start in the guest.
func TestClusterConnectsToGuestThatMovesAfterProbe(t *testing.T) {
	const (
		idle = "|crm resource stop svc|idle"
		boot = "|crm resource stop vm|idle|crm configure property maintenance-mode=true|idle|crm resource start vm|crm resource start svc" +
			"|crm_resource --force-start -r vm|file up.vm.node2|crm resource refresh|idle|crm configure property maintenance-mode=false"
		move     = "|sh echo 4 >slow.migrate_to.vm|crm resource move vm node1|event migrate_to vm node3 begins"
		moveBack = "|crm resource clear vm|crm resource start svc"
		serves   = "|idle|idle|sh test -e up.svc.inside -a -e up.vm.node3|calm"
	)
	migratable := movableGuest("allow-migrate=true") + idle
	runWalkCases(t, map[string]string{
		"boot without migration": movableGuest("allow-migrate=false") + idle + boot + serves,
		"boot with migration":    migratable + boot + serves,
		"move without refresh":   migratable + move + moveBack + serves,
		"move with refresh":      migratable + move + "|crm resource refresh vm" + moveBack + serves,
	})
}
