// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// The promoted role of app needs db, which can run only on node3. An administrator fences node3 while web waits for
// the guest, so app has to be demoted at once. In the control, the guest is already connected.
func TestDemotionAfterFencingOfPrerequisiteDoesNotWaitForBootingGuest(t *testing.T) {
	const text = `cluster nodes=3 boot-time=90s
resource name=box kind=vm guest=far prefer=node1 start=45s
resource name=web prefer=far
resource name=db prefer=node3
resource name=app kind=promotable max=2
disable resource=box for=60s
fence node=node3 after=`
	edit := func(root *etree.Element) {
		const never = "-INFINITY"
		withLocations([3]string{"app-clone", "far", never}, [3]string{"app-clone", "node3", never}, [3]string{"web", "node3", never},
			[3]string{"db", "far", never}, [3]string{"db", "node1", never}, [3]string{"db", "node2", never})(root)
		constraints := root.FindElement("//constraints")
		document.Add(constraints, "rsc_order", "id", "web-then-app", "first", "web", "then", "app-clone")
		document.Add(constraints, "rsc_order", "id", "db-then-app", "first", "db", "first-action", "start",
			"then", "app-clone", "then-action", "promote")
	}
	keepsGuarantees(t, variant{text: text + "150s", edit: edit}, variant{text: text + "63s", edit: edit},
		checkEndsWithin("STEP fence", "agent: demote of app", 15))
}

// The resource web needs db, and db loses its ticket while web waits for the guest. Another site may start db now, so
// its stop must not wait for the guest. In the control, the guest is already connected.
func TestStopOfPrerequisiteAfterTicketLossDoesNotWaitForBootingGuest(t *testing.T) {
	const text = guestOnNode1 + `resource name=db prefer=node3 ticket=stop
resource name=web prefer=far after=db
ticket
disable resource=box for=60s
ticket revoke=1 after=`
	keepsGuarantees(t, variant{text: text + "150s"}, variant{text: text + "63s"},
		followsWithin("STEP ticket revoke", "agent: stop of db", 5))
}
