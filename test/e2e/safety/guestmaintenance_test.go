// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that a resource does not start while its prerequisite is down because a guest node has crashed.
// The prerequisite runs in the guest, and the guest crashes while its host is in maintenance. The dependent
// resource must wait until the prerequisite is running again.
func TestDependentDoesNotStartIfGuestCrashesDuringHostMaintenance(t *testing.T) {
	const (
		guest = serviceInGuest + "primitive app ocf:test:traced params needs=up.svc meta target-role=Stopped\n" +
			"location near app inf: node2\norder needs Mandatory: svc app"
		crash = "|sh kill -9 $(cat up.vm.node3); rm up.svc.* up.vm.*|sleep 7|crm resource start app|sleep 5"
		host  = guest + "|crm node maintenance node3|idle" + crash
	)
	runNestedCases(t, map[string]string{
		"control":          guest + crash,
		"container":        guest + "|crm resource maintenance vm on|idle" + crash,
		"host":             host,
		"maintenance ends": host + "|never start app|crm node ready node3|event start app",
	})
}
