// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// This test checks that the resource p does not start while it might still be running on a machine that has lost
// its node name. The name "far" originally belonged to a remote node or a guest node. The configuration then
// assigns that name to the guest node of a new container, which is stopped. A stopped new container does not prove
// that the original machine is down. The original machine must therefore be fenced or stopped before p starts.
func TestOldMachineIsFencedWhenANewGuestTakesItsNodeName(t *testing.T) {
	const (
		service   = "primitive p\nlocation home p n1 100\nran n1 vm monitor rc=7\nran n2 vm monitor rc=7\n"
		container = "primitive vm meta.target-role=Stopped"
		state     = `xml status <node_state id="far" uname="far" remote_node="true" in_ccm="false" address="far 3121" `
		asRemote  = state + `absent="false" kind="remote"/>` + "\nran far p start\n"
		asGuest   = state + `absent="false" kind="container" container="old"/>` +
			"\nprimitive old\nran n2 old start\nran far p start\nran n2 far start rc=1 class=ocf provider=pacemaker type=remote container=old\n"
		failed = "ran n2 far start rc=1 class=ocf provider=pacemaker type=remote\n"
	)
	for form, config := range map[string]string{
		"remote-node": container + " meta.remote-node=far\n",
		"container":   container + "\nprimitive far ocf:pacemaker:remote meta.container=vm meta.target-role=Stopped\n",
	} {
		for title, tc := range map[string]struct{ records, first string }{
			"remote node":         {asRemote + failed, fencingOfFar},
			"lost connection":     {asRemote, fencingOfFar},
			"lost status section": {entryOfFarWith("other"), fencingOfFar},
			"guest node":          {asGuest, "old_stop_0@n2"},
		} {
			t.Run(form+"/"+title, func(t *testing.T) {
				scheduleOnTwoNodes(t, "", config+service+tc.records).checkOrder(t, tc.first, "p_start_0@n1")
			})
		}
		t.Run(form+"/idle remote node", func(t *testing.T) {
			idle := entryOfFarWith("other") + state + `absent="true" kind="remote"/>`
			w := scheduleOnTwoNodes(t, "", config+service+idle)
			w.checkAbsent(t, "stonith-far")
			w.checkOrder(t, "p_monitor_0@n1", "p_start_0@n1")
		})
	}
}
