// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// checkAppWaitsForGuest checks that app is not down for more than five seconds after the container is enabled again.
func checkAppWaitsForGuest(trace string) string {
	_, later, _ := strings.Cut(trace, "agent: stop of box")
	return checkAppIsOnlyRestarted(later)
}

// The promoted role of db prefers a guest, and app runs beside it. Both have to keep their roles on a cluster node
// until the guest is connected. In the control, db is a primitive.
func TestPromotedInstanceAndDependentKeepRunningWhilePreferredGuestBoots(t *testing.T) {
	preferGuest := func(root *etree.Element) {
		document.Add(root.FindElement("//constraints"), "rsc_location", "id", "promoted-on-far", "rsc", "db-clone",
			"role", "Promoted", "node", "far", "score", "5000")
	}
	for name, fault := range map[string]string{
		"the guest boots":              "",
		"the container fails to start": "fail-action resource=box action=start how=timeout\n",
	} {
		t.Run(name, func(t *testing.T) {
			rest := "\nresource name=app after=db beside=yes\n" + fault + "disable resource=box for=60s"
			keepsGuarantees(t, variant{text: guestOnNode1 + "resource name=db prefer=far" + rest},
				variant{text: guestOnNode1 + "resource name=db kind=promotable" + rest, edit: preferGuest}, checkAppWaitsForGuest)
		})
	}
}

// The resource app is ordered after a clone, and waits to move to a guest. An administrator puts node3 in standby,
// which stops only one instance of the clone. The cluster must not stop app for that.
// In the control, the guest is already connected.
func TestStandbyOfOtherNodeDoesNotStopResourceThatAwaitsGuest(t *testing.T) {
	const text = guestOnNode1 + `resource name=db kind=clone
resource name=app after=db prefer=far
disable resource=box for=60s
standby node=node3 for=200s after=`
	edit := withLocations([3]string{"db-clone", "far", "-INFINITY"}, [3]string{"app", "node3", "-INFINITY"})
	keepsGuarantees(t, variant{text: text + "150s", edit: edit}, variant{text: text + "63s", edit: edit}, checkAppWaitsForGuest)
}
