// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

const guestOnNode1 = "cluster nodes=3\nresource name=box kind=vm guest=far prefer=node1 start=45s\n"

// withLocations returns an edit that adds location constraints. Each one consists of a resource, a node and a score.
func withLocations(locations ...[3]string) func(*etree.Element) {
	return func(root *etree.Element) {
		for _, l := range locations {
			document.Add(root.FindElement("//constraints"), "rsc_location", "id", l[0]+"-on-"+l[1], "rsc", l[0], "node", l[1], "score", l[2])
		}
	}
}

// pullAppTowardsDB adds an optional colocation of app with db. A stronger preference keeps app on node2.
func pullAppTowardsDB(root *etree.Element) {
	withLocations([3]string{"app", "node2", "2000"})(root)
	document.Add(root.FindElement("//constraints"), "rsc_colocation", "id", "app-with-db", "rsc", "app", "with-rsc", "db", "score", "1000")
}

// forbidAfter returns a check that fails if the trace contains the event after the marker.
func forbidAfter(marker, event, complaint string) func(string) string {
	return func(trace string) string {
		if _, later, _ := strings.Cut(trace, marker); strings.Contains(later, event) {
			return complaint + ":\n" + stepsAndActions(trace)
		}
		return ""
	}
}

// A guest is disconnected during maintenance, and db keeps running in it. Its dependent app runs on a cluster node.
// The end of the maintenance must only reconnect the guest. The control has no optional colocation.
func TestOptionalColocationStopsNothingWhenGuestReconnects(t *testing.T) {
	const text = guestOnNode1 + `resource name=db prefer=far
resource name=app prefer=node2 after=db
maintenance for=90s
partition node=far for=50s after=5s`
	keepsGuarantees(t, variant{text: text}, variant{text: text, edit: pullAppTowardsDB},
		forbidAfter("STEP maintenance", "agent: stop of", "a healthy resource was stopped"))
}

// A container restarts because a parameter has changed. The resource db prefers the guest, so it has to start there
// again. The control has no optional colocation.
func TestOptionalColocationDoesNotDriveResourceFromRestartingGuest(t *testing.T) {
	const text = guestOnNode1 + "resource name=db prefer=far\nresource name=app\nset resource=box"
	keepsGuarantees(t, variant{text: text}, variant{text: text, edit: pullAppTowardsDB},
		forbidAfter("STEP set", "node2 agent: start of db", "db was started outside its guest"))
}

// The resource db is banned from its node while the only alternative, a guest, is booting. It keeps running until the
// guest is connected, and so should app, which is colocated with it. In the control, the guest is already connected.
func TestColocatedDependentKeepsRunningUntilItsPrimaryLeavesForGuest(t *testing.T) {
	const text = guestOnNode1 + `resource name=db prefer=far
resource name=app prefer=far after=db beside=yes
disable resource=box for=60s
ban resource=db node=node2 after=`
	edit := withLocations([3]string{"db", "node1", "-INFINITY"}, [3]string{"db", "node3", "-INFINITY"})
	keepsGuarantees(t, variant{text: text + "150s", edit: edit}, variant{text: text + "70s", edit: edit}, checkAppIsOnlyRestarted)
}

// The only host of a guest returns from standby. The resource web prefers the guest, and the host is its second
// choice. It should move once, to the guest. The control has no second choice.
func TestResourceDoesNotVisitSecondChoiceWhilePreferredGuestBoots(t *testing.T) {
	const text = guestOnNode1 + "resource name=web\nstandby node=node1 for=120s"
	locations := [][3]string{{"box", "node2", "-INFINITY"}, {"box", "node3", "-INFINITY"}, {"web", "far", "500"}, {"web", "node1", "200"}}
	keepsGuarantees(t, variant{text: text, edit: withLocations(locations[:3]...)}, variant{text: text, edit: withLocations(locations...)},
		forbidAfter("STEP standby", "node1 agent: start of web", "web moved twice"))
}

// The resource web has to wait for a booting guest before it can move there, and keeps running in the meantime. Its
// dependent app should keep running too. In the control, web is a primitive that may stay where it is.
func TestDependentKeepsRunningWhileCloneOrBannedResourceAwaitsGuest(t *testing.T) {
	const rest = "\nresource name=app prefer=node2 after=web\ndisable resource=box for=60s"
	control := variant{text: guestOnNode1 + "resource name=web prefer=far" + rest}
	for name, v := range map[string]variant{
		"clone":  {text: guestOnNode1 + "resource name=web kind=clone max=1" + rest, edit: withLocations([3]string{"web-clone", "far", "500"})},
		"banned": {text: control.text + "\nban resource=web node=node1 after=70s"},
	} {
		t.Run(name, func(t *testing.T) { keepsGuarantees(t, control, v, checkAppIsOnlyRestarted) })
	}
}
