// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"strings"
	"testing"
)

// This test checks that the resource "app" on n2 keeps running until the container of a
// disconnected guest node has stopped. The start order is clone "c", then "app", then "top".
// The resource "top" has not been probed on the guest and might be running there, so it might
// still need "app".
//
// In one test case, the guest also runs an instance of "c". The loss of that instance must not
// make "app" stop earlier, because "app" can use the instance on n2.
func TestPrerequisiteKeepsRunningUntilADisconnectedGuestHasStopped(t *testing.T) {
	hidden := strings.Replace(disconnectedGuest, `absent="false"`, `absent="false" unprobed="top"`, 1)
	const chain = "primitive app meta.target-role=Stopped\nran n2 app start\nprimitive top\nlocation inside top g 100\n" +
		"clone c meta.interleave=true\n  primitive p\nran n2 p start\norder o1 c app\norder o2 app top\n"
	for name, text := range map[string]string{
		"control: the guest has no instance": hidden + chain,
		"control: top is known":              disconnectedGuest + chain + "ran g p start\nran g top start",
		"the guest has an instance":          hidden + chain + "ran g p start",
	} {
		t.Run(name, func(t *testing.T) {
			scheduleOnTwoNodes(t, "attr.standby=true", text).checkOrder(t, "vm_stop_0@n1", "app_stop_0@n2")
		})
	}
}

// This test checks the order in which two guest nodes stop after one outage has disconnected both. The resource
// app on guest h needs the resource p on guest g, so the container of h must stop before the container of g.
func TestDisconnectedGuestsStopInDependencyOrder(t *testing.T) {
	const (
		second = "primitive vm2 meta.remote-node=h\nran n1 vm2 start\nprimitive p\nprimitive app\norder o p app\nran g p start\n"
		state  = `xml status <node_state id="h" uname="h" remote_node="true" in_ccm="false" absent="false"><lrm id="h" clean_disconnect="true"><lrm_resources/></lrm></node_state>` +
			"\nran n1 h stop type=remote\n"
		up = `xml status <node_state id="h" uname="h" remote_node="true" in_ccm="true" absent="false"><lrm id="h"><lrm_resources/></lrm></node_state>` +
			"\nran n1 h start type=remote container=vm2\n"
	)
	for name, c := range map[string]struct{ text, first string }{
		"control: connected": {up + "ran h app start", "app_stop_0@h"},
		"disconnected":       {state + "ran h app start", "vm2_stop_0@n1"},
		"unprobed":           {strings.Replace(state, `absent="false"`, `absent="false" unprobed="app"`, 1), "vm2_stop_0@n1"},
	} {
		t.Run(name, func(t *testing.T) {
			scheduleOnTwoNodes(t, "attr.standby=true", disconnectedGuest+second+c.text).checkOrder(t, c.first, "vm_stop_0@n1")
		})
	}
}
