// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

var actionsOfApp = regexp.MustCompile(`(?m)^ *([0-9.]+) \S+ +agent: (start|stop) of app begins`)

// checkAppIsOnlyRestarted checks that each stop of app is followed by a start within five seconds. That is ample time
// for its prerequisite to move, because the agents of both resources answer at once.
func checkAppIsOnlyRestarted(trace string) string {
	stopped := 0.0
	for _, m := range actionsOfApp.FindAllStringSubmatch(trace, -1) {
		at, err := strconv.ParseFloat(m[1], 64)
		must(err)
		if m[2] == "stop" {
			stopped = at
			continue
		}
		if stopped > 0 && at-stopped > 5 {
			return fmt.Sprintf("app was stopped for %.0f s while its prerequisite was running:\n%s", at-stopped, stepsAndActions(trace))
		}
		stopped = 0
	}
	return ""
}

// The resource web prefers a node that is not connected, and runs on a cluster node in the meantime. Its stop waits
// until the preferred node has been connected. The dependent app has to keep running during that wait too. In the
// control, the preferred node is a remote node that reboots.
func TestDependentKeepsRunningWhilePreferredGuestBoots(t *testing.T) {
	const services = `
resource name=web prefer=far
resource name=app prefer=node2 after=web
`
	const guest = "cluster nodes=3\nresource name=box kind=vm guest=far prefer=node1"
	control := variant{text: "cluster nodes=3\nremote" + services + "shutdown node=far for=45s"}
	for name, text := range sampleMap(map[string]string{
		"the guest reboots":            guest + services + "shutdown node=far for=45s",
		"the container is enabled":     guest + " start=45s" + services + "disable resource=box for=60s",
		"the container fails to start": guest + services + "fail-action resource=box action=start how=timeout\ndisable resource=box for=60s",
	}) {
		t.Run(name, func(t *testing.T) { keepsGuarantees(t, control, variant{text: text}, checkAppIsOnlyRestarted) })
	}
}

// The resource app waits to move to a guest, and does not need the instance of db that fails or the node that is lost.
// It should be down only for its move. In the controls, the guest is already connected.
func TestUnrelatedFaultDoesNotStopResourceThatAwaitsGuest(t *testing.T) {
	const never = "-INFINITY"
	orderOptionally := func(root *etree.Element) {
		withLocations([3]string{"db", "far", never}, [3]string{"app", "node3", never})(root)
		document.Add(root.FindElement("//constraints"), "rsc_order", "id", "db-then-app", "first", "db", "then", "app", "kind", "Optional")
	}
	const primitives = "resource name=db prefer=node3\nresource name=app prefer=far\ndisable resource=box for=60s\n"
	for name, v := range sampleMap(map[string]variant{
		"a clone instance crashes on another node": {
			text: "resource name=db kind=clone max=2\nresource name=app after=db prefer=far\ndisable resource=box for=60s\ncrash-service resource=db",
			edit: withLocations([3]string{"db-clone", "far", never}, [3]string{"db-clone", "node1", never},
				[3]string{"app", "node2", never}, [3]string{"app", "node3", never}),
		},
		"an optional prerequisite crashes":        {text: primitives + "crash-service resource=db", edit: orderOptionally},
		"an optional prerequisite loses its node": {text: primitives + "power-off node=node3 for=300s", edit: orderOptionally},
	}) {
		t.Run(name, func(t *testing.T) {
			keepsGuarantees(t, variant{text: guestOnNode1 + v.text + " after=150s", edit: v.edit},
				variant{text: guestOnNode1 + v.text + " after=63s", edit: v.edit}, checkAppWaitsForGuest)
		})
	}
}

const guestOnNode1 = "cluster nodes=3\nresource name=box kind=vm guest=far prefer=node1 start=45s\n"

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

// The resource web has to wait for a booting guest before it can move there, and keeps running in the meantime. Its
// dependent app should keep running too. In the control, web is a primitive that may stay where it is.
func TestDependentKeepsRunningWhileCloneOrBannedResourceAwaitsGuest(t *testing.T) {
	const rest = "\nresource name=app prefer=node2 after=web\ndisable resource=box for=60s"
	control := variant{text: guestOnNode1 + "resource name=web prefer=far" + rest}
	for name, v := range sampleMap(map[string]variant{
		"clone":  {text: guestOnNode1 + "resource name=web kind=clone max=1" + rest, edit: withLocations([3]string{"web-clone", "far", "500"})},
		"banned": {text: control.text + "\nban resource=web node=node1 after=70s"},
	}) {
		t.Run(name, func(t *testing.T) { keepsGuarantees(t, control, v, checkAppIsOnlyRestarted) })
	}
}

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
	for name, fault := range sampleMap(map[string]string{
		"the guest boots":              "",
		"the container fails to start": "fail-action resource=box action=start how=timeout\n",
	}) {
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

// In these tests, web waits to move to a guest that takes 45 s to boot. The boot begins 60 s after the step "disable".
const webAwaitsGuest = guestOnNode1 + "resource name=web prefer=far\n"

// checkEndsWithin is like followsWithin, but it also passes if app was already stopped when the guest began to boot.
func checkEndsWithin(marker, event string, limit float64) func(string) string {
	return func(trace string) string {
		before, _, _ := strings.Cut(trace, marker)
		if strings.LastIndex(before, "agent: stop of app") > strings.LastIndex(before, "agent: start of app") {
			return ""
		}
		return followsWithin(marker, event, limit)(trace)
	}
}

// orderAfterWeb returns an edit that orders a resource after web, and bans it from the guest.
func orderAfterWeb(id string) func(*etree.Element) {
	return func(root *etree.Element) {
		withLocations([3]string{id, "far", "-INFINITY"})(root)
		document.Add(root.FindElement("//constraints"), "rsc_order", "id", "web-then-"+id, "first", "web", "then", id)
	}
}

// The promoted role of app needs a ticket, which is revoked while the guest boots. Another site may promote its own
// instance now, so the demotion must not wait for the guest. In the control, the guest is already connected.
func TestDemotionAfterTicketLossDoesNotWaitForBootingGuest(t *testing.T) {
	const text = webAwaitsGuest + `resource name=app kind=promotable max=2 ticket=demote
ticket
disable resource=box for=60s
ticket revoke=1 after=`
	edit := func(root *etree.Element) {
		orderAfterWeb("app-clone")(root)
		document.Set(root.FindElement("//rsc_ticket"), "rsc-role", "Promoted")
	}
	keepsGuarantees(t, variant{text: text + "150s", edit: edit}, variant{text: text + "65s", edit: edit},
		checkEndsWithin("STEP ticket revoke", "agent: demote of app", 5))
}

// The resource app needs both web and db, and db crashes while the guest boots. The next monitor finds the failure
// within 10 s, and app should stop then. In the control, the guest is already connected.
func TestDependentOfCrashedResourceDoesNotWaitForBootingGuest(t *testing.T) {
	const text = webAwaitsGuest + `resource name=db prefer=far after=web
resource name=app prefer=node2 after=db
disable resource=box for=60s
crash-service resource=db after=`
	keepsGuarantees(t, variant{text: text + "150s"}, variant{text: text + "62s"},
		checkEndsWithin("STEP crash-service", "agent: stop of app", 15))
}

// A probe finds a second copy of app, which was started by hand. That copy must be stopped at once, even while the
// guest boots. In the control, the guest is already connected.
func TestSecondCopyIsStoppedWhileGuestBoots(t *testing.T) {
	for name, after := range sampleMap(map[string]string{"control": "150s", "scenario": "63s"}) {
		t.Run(name, func(t *testing.T) {
			s, err := Parse(webAwaitsGuest + `resource name=app prefer=node2 after=web
disable resource=box for=60s
refresh resource=app node=node3 after=` + after)
			if err != nil {
				t.Fatal(err)
			}
			var trace bytes.Buffer
			w := newWorld(s, &trace)
			w.begin()
			for events, started := 0, false; w.failure == nil && !w.finished; events++ {
				if w.advance(); events > maxEvents {
					t.Fatal("the cluster spins")
				}
				if !started && w.script.next > 0 && w.script.steps[w.script.next-1].Verb == "refresh" {
					started = true
					w.machine("node3").startByHand("app")
				}
			}
			if complaint := followsWithin("STEP refresh", "node3 agent: stop of app", 5)(trace.String()); complaint != "" {
				t.Error(complaint)
			}
		})
	}
}
