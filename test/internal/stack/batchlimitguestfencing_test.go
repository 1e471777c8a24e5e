// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// A guest has to be fenced, because db has lost its ticket. The fencing must not wait for two slow starts of other
// resources, which use up batch-limit. In the control, the limit leaves room for one more action.
func TestBatchLimitDoesNotPostponeGuestFencing(t *testing.T) {
	const rest = `
resource name=box guest=far prefer=node1
resource name=db prefer=far ticket=fence
resource name=app copies=2 start=40s prefer=node2
ticket
standby node=node2 for=300s
ticket revoke=1 on=start after=3s`
	edit := withLocations([3]string{"app", "far", "-INFINITY"}, [3]string{"app-2", "far", "-INFINITY"})
	keepsGuarantees(t,
		variant{text: "cluster nodes=3 batch-limit=3" + rest, edit: edit},
		variant{text: "cluster nodes=3 batch-limit=2" + rest, edit: edit},
		followsWithin("STEP ticket revoke", "agent: stop of box", 5))
}
