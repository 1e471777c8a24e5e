// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// entryOfFar is the XML entry for the remote node "far" in the CIB's nodes section. The tests in this file give
// "far" no node_state. A test adds this entry to indicate that the cluster was once connected to "far", and that
// the status section has been lost since then.
const entryOfFar = `xml nodes <node id="far" uname="far" type="remote"/>` + "\n"

func TestNewRemoteNodeWithDisabledConnectionIsNotFenced(t *testing.T) {
	const service = "primitive p\nlocation home p n1 100\n"
	for name, connection := range map[string]string{
		"disabled": "primitive far ocf:pacemaker:remote meta.target-role=Stopped\n",
		"banned":   "primitive far ocf:pacemaker:remote\nlocation b1 far n1 -INFINITY\nlocation b2 far n2 -INFINITY\n",
	} {
		t.Run(name, func(t *testing.T) {
			w := scheduleOnTwoNodes(t, "", connection+service)
			w.checkAbsent(t, "stonith-far")
			w.checkOrder(t, "p_monitor_0@n1", "p_start_0@n1")
			scheduleOnTwoNodes(t, "", connection+service+entryOfFar).checkOrder(t, "stonith-far-reboot@far", "p_start_0@n1")
		})
	}
	w := scheduleOnTwoNodes(t, "", "primitive far ocf:pacemaker:remote meta.is-managed=false\n"+service)
	w.checkAbsent(t, "stonith-far")
	w.checkAbsent(t, "p_start_0@n1") // Another cluster manager may have left p running there.
}

func TestMaintenanceAndStandbyApplyToUnprobedRemoteNode(t *testing.T) {
	config := func(attr string) string {
		return `primitive far ocf:pacemaker:remote
primitive p
location there p far 100
location home p n1 50
xml nodes <node id="far" uname="far" type="remote"><instance_attributes id="a">` +
			`<nvpair id="a1" name="` + attr + `" value="true"/></instance_attributes></node>`
	}
	scheduleOnTwoNodes(t, "", config("other")).checkOrder(t, "p_monitor_0@far", "p_start_0@far")
	for _, attr := range []string{"maintenance", "standby"} {
		w := scheduleOnTwoNodes(t, "", config(attr))
		w.checkAbsent(t, "stonith-far")
		w.checkAbsent(t, "p_start_0@far")
		w.checkOrder(t, "p_monitor_0@far", "p_start_0@n1")
	}
}

func TestRemoteNodeIsFencedOnlyAfterConnectionIsProbed(t *testing.T) {
	// The resource p is banned from "far", but might still be running there. If the ban was
	// added while the connection was in maintenance, the cluster had no chance to stop p.
	const service = "\nprimitive p\nlocation home p n1 100\nlocation ban p far -INFINITY\n" + entryOfFar
	const notOnFirst = "ran n1 far monitor rc=7 target=7\n"
	w := scheduleOnTwoNodes(t, "", "primitive far ocf:pacemaker:remote meta.target-role=Stopped"+service)
	w.checkOrder(t, "far_monitor_0@n1", "stonith-far-reboot@far")
	w.checkOrder(t, "far_monitor_0@n2", "stonith-far-reboot@far")
	w.checkOrder(t, "stonith-far-reboot@far", "p_start_0@n1")
	for _, meta := range []string{"maintenance=true", "is-managed=false"} {
		t.Run(meta, func(t *testing.T) {
			config := "primitive far ocf:pacemaker:remote meta." + meta + service
			w := scheduleOnTwoNodes(t, "", config)
			w.checkAbsent(t, "stonith-far")
			w.checkAbsent(t, "p_start")

			w = scheduleOnTwoNodes(t, "", config+notOnFirst+"ran n2 far monitor rc=0 target=7\n")
			w.checkAbsent(t, "stonith-far")
			w.checkOrder(t, "p_monitor_0@far", "p_start_0@n1")

			w = scheduleOnTwoNodes(t, "", config+notOnFirst+"ran n2 far monitor rc=7 target=7\n")
			w.checkAbsent(t, "stonith-far")
			w.checkAbsent(t, "p_start")
		})
	}
}

func TestUnprobedRemoteNodeIsFencedDespiteStandby(t *testing.T) {
	config := "primitive p\nlocation home p n1 100\n" + entryOfFarWith("standby")
	for _, connection := range []string{
		"primitive far ocf:pacemaker:remote meta.target-role=Stopped\n",
		"primitive far ocf:pacemaker:remote\nran n1 far start rc=1\nran n2 far start rc=1\n",
	} {
		scheduleOnTwoNodes(t, "", connection+config).checkOrder(t, "stonith-far-reboot@far", "p_start_0@n1")
	}
}
