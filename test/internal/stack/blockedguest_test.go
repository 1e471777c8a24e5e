// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// In these tests, the container of the guest "far" is ordered after fs, and cannot start while fs is stopped. The other
// resources do not depend on fs, and may run on any cluster node.
const guestAfterFS = "cluster nodes=3\nresource name=fs prefer=node3\nresource name=box guest=far prefer=node1 after=fs\n"

// colocateBoxWithFS turns a scenario into its control. With the colocation, the scheduler knows that the guest is
// unavailable while fs is stopped.
func colocateBoxWithFS(v variant) variant {
	v.text = strings.Replace(v.text, "after=fs", "after=fs beside=yes", 1)
	return v
}

// The resource web has no constraints at all, and loses its node while the guest is down. It must be recovered on one of
// the two remaining cluster nodes, although the guest is the node with the fewest resources.
func TestResourceIsNotRecoveredOnGuestThatCannotStart(t *testing.T) {
	v := variant{text: guestAfterFS + `resource name=web
resource name=one prefer=node1
resource name=three prefer=node3
move resource=web to=node2 for=10s
disable resource=fs healed=1
power-off node=node2`}
	keepsGuarantees(t, colocateBoxWithFS(v), v, nil)
}

// The resource web prefers the guest, and runs on a cluster node while the container is disabled. The container is
// enabled again while fs is still disabled. The guest cannot boot, so web must keep running where it is.
func TestHealthyResourceIsNotStoppedForGuestThatCannotStart(t *testing.T) {
	v := variant{text: guestAfterFS + `resource name=web prefer=far
disable resource=box for=30s
disable resource=fs`}
	keepsGuarantees(t, colocateBoxWithFS(v), v, forbidAfter("STEP disable resource=fs", "agent: stop of web", "web was stopped"))
}

// The only node that may run fs loses power, so the guest has to stop. The resource web prefers the guest, and must move
// to a cluster node. In the control, fs may run on other nodes, and the guest is only restarted.
func TestResourceLeavesGuestWhosePrerequisiteHasLostItsNode(t *testing.T) {
	const text = guestAfterFS + "resource name=web prefer=far\npower-off node=node3"
	pin := withLocations([3]string{"fs", "node1", "-INFINITY"}, [3]string{"fs", "node2", "-INFINITY"})
	for name, edit := range map[string]func(*etree.Element){"control": nil, "scenario": pin} {
		t.Run(name, func(t *testing.T) {
			// The checkers do not know that fs is pinned, so look at web after five minutes.
			w, trace := variant{text: text, edit: edit}.playFor(t, 5*time.Minute)
			if w.hostOf("web") == nil {
				t.Errorf("web is still stopped (blocked actions were reported: %t):\n%s",
					strings.Contains(trace, "are blocked"), stepsAndActions(trace))
			}
		})
	}
}

// preferPromotionInGuest makes the promoted role of db prefer the guest, with a finite score.
func preferPromotionInGuest(root *etree.Element) {
	document.Add(root.FindElement("//constraints"), "rsc_location",
		"id", "promote-in-guest", "rsc", "db-clone", "role", "Promoted", "node", "far", "score", "5000")
}

// An instance of db is promoted on a cluster node while the preferred guest is down. That instance must stay promoted
// if the guest cannot boot.
func TestInstanceIsNotDemotedForGuestThatCannotStart(t *testing.T) {
	v := variant{text: guestAfterFS + `resource name=db kind=promotable
disable resource=box for=30s
disable resource=fs`, edit: preferPromotionInGuest}
	keepsGuarantees(t, colocateBoxWithFS(v), v, forbidAfter("STEP disable resource=fs", "agent: demote of db", "db was demoted"))
}

// The guest has no history in these scenarios, because it has never booted or has been lost together with its host.
func TestResourceAvoidsBlockedGuestWithoutHistory(t *testing.T) {
	const text = guestAfterFS + "resource name=web prefer=far\nresource name=copies kind=clone\n"
	onlyNode1 := withLocations([3]string{"fs", "node2", "-INFINITY"}, [3]string{"fs", "node3", "-INFINITY"})
	nowhere := withLocations([3]string{"fs", "node1", "-INFINITY"}, [3]string{"fs", "node2", "-INFINITY"},
		[3]string{"fs", "node3", "-INFINITY"})
	for name, v := range map[string]variant{
		"the guest has never booted": {text: text + "write", edit: nowhere},
		"its host is lost":           {text: text + "power-off node=node1", edit: onlyNode1},
		"its history is refreshed":   {text: text + "disable resource=fs\nrefresh resource=web\nshutdown node=host:web"},
	} {
		t.Run(name, func(t *testing.T) {
			if w, trace := v.playFor(t, 3*time.Minute); w.hostOf("web") == nil {
				t.Errorf("web is stopped:\n%s", stepsAndActions(trace))
			}
		})
	}
}
