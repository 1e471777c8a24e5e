// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// Two slow starts use up batch-limit, so the stop of the connection to the guest inner has to wait. The fencing of the
// guest far must not queue behind that stop. In the control, nothing happens to inner.
func TestGuestFencingDoesNotQueueBehindAnotherConnection(t *testing.T) {
	const disable = "disable resource=other for=200s after=1s\n"
	const never = "-INFINITY"
	v := variant{
		text: `cluster nodes=3 batch-limit=2
resource name=other guest=inner prefer=node3
resource name=box guest=far prefer=node1
resource name=db prefer=far ticket=fence
resource name=app copies=2 start=40s prefer=node2
ticket
standby node=node2 for=300s
write on=start after=2s
` + disable + "ticket revoke=1 after=2s",
		edit: withLocations([3]string{"app", "far", never}, [3]string{"app-2", "far", never},
			[3]string{"app", "inner", never}, [3]string{"app-2", "inner", never}),
	}
	keepsGuarantees(t, v.without(disable), v, followsWithin("STEP ticket revoke", "agent: stop of box", 5))
}
