// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that the cluster does not consider a crashed guest node to be connected after a cleanup. The
// guest crashes while its container resource is unmanaged, and the container's monitor keeps reporting success.
// The resource "app" is ordered after the service in the guest. An administrator cleans up the container, and
// "app" must still not start.
func TestCleanupDoesNotStartDependentOfLostGuest(t *testing.T) {
	const (
		app     = "primitive app ocf:test:traced params needs=up.svc meta target-role=Stopped\nlocation near app inf: node2\n"
		guest   = serviceInGuest + app + "order needs Mandatory: svc app|crm resource unmanage vm|idle"
		crash   = "|sh kill -9 $(cat up.vm.node3); rm up.svc.*|sleep 8|crm resource start app|sleep 3|never start app"
		cleanup = "|crm resource cleanup vm node3"
	)
	runNestedCases(t, map[string]string{
		"control": guest + crash + "|sleep 8",
		"cleanup": guest + crash + cleanup + "|sleep 8",
	})
}

// This test checks that a cleanup does not prevent the recovery of a crashed guest node. The guest crashes while
// its container resource is unmanaged. The service in the guest has no monitor, so only the monitor of the
// connection reports the crash. An administrator cleans up the container and makes it managed again. The cluster
// first tries to reconnect to the guest. When remote-connect-timeout has passed, it must recover the guest.
func TestLostGuestIsRecoveredAfterCleanup(t *testing.T) {
	const (
		guest = tracedGuest + "primitive svc ocf:test:traced\nlocation far svc 200: g|" +
			"crm resource meta vm set remote-connect-timeout 15s|idle|crm resource unmanage vm|idle"
		crash  = "|sh kill -9 $(cat up.vm.node3); rm up.svc.*|sleep 38"
		resume = "|crm resource manage vm|event start svc"
	)
	runNestedCases(t, map[string]string{
		"control": guest + crash + resume,
		"cleanup": guest + crash + "|crm resource cleanup vm node3" + resume,
	})
}
