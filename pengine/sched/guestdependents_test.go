// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"strings"
	"testing"
)

// CIB fragments for the tests in this file. In disconnectedGuest, the guest node g was disconnected without a
// failure. Each test adds the operation history of g.
const (
	disconnectedGuest = `node n3
primitive vm meta.remote-node=g
xml status <node_state id="g" uname="g" remote_node="true" in_ccm="false" absent="false"><lrm id="g" clean_disconnect="true"><lrm_resources/></lrm></node_state>
ran n1 vm start
ran n1 g stop type=remote
`
	appOnN2 = "primitive app\nlocation home app n2 100\nran n2 app start\n"
)

func TestDisconnectedGuestStopsAfterDependents(t *testing.T) {
	const text = disconnectedGuest + appOnN2 + "primitive p\nlocation inside p g 100\norder o p app\n"
	causes := map[string]struct{ n1, text string }{
		"the container is disabled":          {"", `xml vm-meta <nvpair id="role" name="target-role" value="Stopped"/>`},
		"the container moves":                {"", "location ban vm n1 -INFINITY"},
		"the container's prerequisite stops": {"", stoppingBase + "order under base vm"},
		"the container restarts":             {"", "primitive base\norder under base vm"},
		"the host is in standby":             {"attr.standby=true", ""},
	}
	states := map[string]string{
		"active":           text + "ran g p start\n",
		"unprobed":         strings.Replace(text, `absent="false"`, `absent="false" unprobed="p app"`, 1),
		"fencing disabled": text + "option stonith-enabled=false\nran g p start\n",
	}
	for cause, c := range causes {
		for state, cib := range states {
			t.Run(cause+"/"+state, func(t *testing.T) {
				scheduleOnTwoNodes(t, c.n1, cib+c.text).checkOrder(t, "app_stop_0@n2", "vm_stop_0@n1")
			})
		}
	}
}

func TestDependentsOfEveryKindStopBeforeDisconnectedGuest(t *testing.T) {
	const (
		moves   = disconnectedGuest + "location ban vm n1 -INFINITY\n"
		service = moves + "primitive p\nlocation inside p g 100\nran g p start\n"
		ordered = "order o p app\n"
	)
	for name, c := range map[string]struct{ text, first string }{
		"a dependent of a group": {
			moves + appOnN2 + "group all\n  primitive p\n  primitive q\norder o all app\nran g p start\nran g q start", "app_stop_0@n2",
		},
		"a dependent of a bundle in the guest": {
			moves + appOnN2 + webBundle + "order o web app\n" + replicaOn("0", "g", "n2"), "app_stop_0@n2",
		},
		"a dependent that moves into the guest": {service + appOnN2 + ordered + "location follow app g 500", "app_stop_0@n2"},
		"a dependent with an unprobed dependent": {
			strings.Replace(service, `absent="false"`, `absent="false" unprobed="top"`, 1) + appOnN2 + ordered +
				"primitive top\norder above app top\nran n2 top start", "app_stop_0@n2",
		},
		"a group of dependents, if the container restarts": {
			disconnectedGuest + "primitive base\norder under base vm\nprimitive p\nlocation inside p g 100\noption stonith-enabled=false\n" +
				"group all\n  primitive app\n  primitive top\norder o p all\nran g p start\nran n2 app start\nran n2 top start", "app_stop_0@n2",
		},
		"a promoted dependent": {service + promotedOnN2 + "order o p c then-action=promote", "db_demote_0@n2"},
		"a dependent on a lost node": {
			strings.Replace(service, "node n3", "node n3 lost", 1) + "primitive app\nran n3 app start\n" + ordered, "stonith-n3-reboot@n3",
		},
	} {
		t.Run(name, func(t *testing.T) { scheduleBundle(t, "", c.text).checkOrder(t, c.first, "vm_stop_0@n1") })
	}
}

const promotedOnN2 = "clone c meta.promotable=true\n  primitive db\nlocation lead c n2 100 role=Promoted\nran n2 db promote\n"

func TestDisconnectedReplicaStopsAfterDependents(t *testing.T) {
	replica := strings.Replace(replicaOn("0", "n1", "n1"), `in_ccm="true"`, `in_ccm="false"`, 1) + "ran n1 web-0 stop\n"
	const clean = `xml web-0 <lrm id="web-0" clean_disconnect="true"><lrm_resources/></lrm>` + "\n"
	replica = strings.Replace(replica, "ran n1", clean+"ran n1", 1)
	for name, text := range map[string]string{
		"started":          webBundle + replica + "order o web app",
		"fencing disabled": webBundle + replica + "order o web app\noption stonith-enabled=false",
		"promoted": promotedBundle + replica + replicaOn("1", "n2", "n2") +
			"ran web-0 p promote\norder o web app first-action=promote then-action=start",
	} {
		t.Run(name, func(t *testing.T) {
			scheduleBundle(t, "attr.standby=true", appOnN2+text).checkOrder(t, "app_stop_0@n2", "web-podman-0_stop_0@n1")
		})
	}
}

func TestRecoveryOfGuestIsNotDelayedByDependents(t *testing.T) {
	const (
		service = appOnN2 + "primitive p\nran g p start\n"
		ordered = disconnectedGuest + service + "order o p app\n"
	)
	for name, c := range map[string]struct{ n1, text, recovery string }{
		"the host is lost":          {"lost", ordered, "stonith-n1-reboot@n1"},
		"the guest does not answer": {"", ordered + "ran n1 g start rc=1 type=remote", "vm_stop_0@n1"},
		"the dependent is unmanaged": {
			"attr.standby=true", strings.Replace(ordered, "primitive app", "primitive app meta.is-managed=false", 1),
			"vm_stop_0@n1",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := scheduleOnTwoNodes(t, c.n1, c.text)
			if _, ok := w[c.recovery]; !ok || w.waits(c.recovery, "app_stop_0@n2", map[string]bool{}) {
				t.Errorf("%s is missing or waits for app in %v", c.recovery, w)
			}
		})
	}
}

// This test checks that the resource "app" stops only after the container of the disconnected
// guest g has stopped. The start order is "base", then "app", then "p". None of the three has
// been probed on g.
//
// The resource "p" might be running on g, so its prerequisite "app" has to keep running until g is down. If "base" were
// running on g too, its dependent "app" would instead have to stop before g. However, "base" is known to run on another
// node, so the scheduler must not assume that it runs on g.
func TestPrerequisiteWaitsForDisconnectedGuestToStop(t *testing.T) {
	text := strings.Replace(disconnectedGuest, `absent="false"`, `absent="false" unprobed="base app p"`, 1) +
		stoppingBase + appOnN2 + "primitive p\norder o1 base app\norder o2 app p"
	scheduleOnTwoNodes(t, "attr.standby=true", text).checkOrder(t, "vm_stop_0@n1", "app_stop_0@n2")
}
