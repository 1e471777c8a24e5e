// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// The resource app waits to move to a guest, and does not need the instance of db that fails or the node that is lost.
// It should be down only for its move. In the controls, the guest is already connected.
func TestUnrelatedFaultDoesNotStopResourceThatAwaitsGuest(t *testing.T) {
	const never = "-INFINITY"
	orderOptionally := func(root *etree.Element) {
		withLocations([3]string{"db", "far", never}, [3]string{"app", "node3", never})(root)
		document.Add(root.FindElement("//constraints"), "rsc_order", "id", "db-then-app", "first", "db", "then", "app", "kind", "Optional")
	}
	const primitives = "resource name=db prefer=node3\nresource name=app prefer=far\ndisable resource=box for=60s\n"
	for name, v := range map[string]variant{
		"a clone instance crashes on another node": {
			text: "resource name=db kind=clone max=2\nresource name=app after=db prefer=far\ndisable resource=box for=60s\ncrash-service resource=db",
			edit: withLocations([3]string{"db-clone", "far", never}, [3]string{"db-clone", "node1", never},
				[3]string{"app", "node2", never}, [3]string{"app", "node3", never}),
		},
		"an optional prerequisite crashes":        {text: primitives + "crash-service resource=db", edit: orderOptionally},
		"an optional prerequisite loses its node": {text: primitives + "power-off node=node3 for=300s", edit: orderOptionally},
	} {
		t.Run(name, func(t *testing.T) {
			keepsGuarantees(t, variant{text: guestOnNode1 + v.text + " after=150s", edit: v.edit},
				variant{text: guestOnNode1 + v.text + " after=63s", edit: v.edit}, checkAppWaitsForGuest)
		})
	}
}
