// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that a cleanup does not make a crashed guest node count as connected. The guest crashes while
// its container is unmanaged, and the container's monitor still succeeds. A resource that is ordered after the
// guest's service must not start after the cleanup.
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

// This test checks that a crashed guest node is recovered once its container is managed again, even after a
// cleanup. The guest crashes while the container is unmanaged. Only the monitor of the connection reports the
// crash, because the service has no monitor. After a cleanup, the cluster first tries to reconnect until
// remote-connect-timeout has passed.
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
