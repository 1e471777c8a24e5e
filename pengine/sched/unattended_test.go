// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// This test checks that the resource w keeps running when the remote or guest node "far" is disconnected. The resource
// w depends on the unmanaged resource p, which runs on "far". Disconnecting the node does not stop p, so w has no
// reason to stop. In one case, however, the guest's container is disabled. Then p stops with the container, and w must
// stop too.
func TestDependentOfUnmanagedResourceSurvivesDisconnection(t *testing.T) {
	const (
		remote = "primitive far ocf:pacemaker:remote"
		guest  = "primitive vm meta.remote-node=far"
		common = `
primitive p meta.is-managed=false
primitive w
xml constraints <rsc_order id="needs" first="p" then="w"/>
location home w n2 INFINITY
location ban w far -INFINITY
ran n2 w start
`
		state     = `xml status <node_state id="far" uname="far" remote_node="true" absent="false" `
		history   = `<lrm id="far"><lrm_resources/></lrm></node_state>` + "\nran far p start\n"
		connected = "ran n1 far start\n" + state + `in_ccm="true">`
		shutdown  = `<transient_attributes id="far"><instance_attributes id="a"><nvpair id="s" name="shutdown" value="1"/>` +
			`</instance_attributes></transient_attributes>`
		disconnected = "ran n1 far stop\n" + state + `in_ccm="false">`
		machine      = "ran n1 vm start\n"
	)
	for name, tc := range map[string]struct {
		config string
		stops  bool
	}{
		"the remote daemon stops":    {config: remote + common + connected + shutdown},
		"the guest's daemon stops":   {config: guest + common + machine + connected + shutdown},
		"the connection is disabled": {config: remote + " meta.target-role=Stopped" + common + connected},
		"the connection has stopped": {config: remote + common + disconnected},
		"the machine is disabled":    {config: guest + " meta.target-role=Stopped" + common + machine + connected, stops: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := scheduleOnTwoNodes(t, "", tc.config+history)
			if _, stops := w["w_stop_0@n2"]; stops != tc.stops {
				t.Errorf("stop of w = %v, want %v; graph: %v", stops, tc.stops, w)
			}
		})
	}
}

// This test checks that the resource q does not move to the remote node "far" while that node is still disconnected.
// The resource q prefers "far". That node runs only an unmanaged resource, and is about to be reconnected. Moving q
// would stop its dependent w, so the test verifies that no stop of w is scheduled.
func TestResourceDoesNotMoveToDisconnectedRemoteNode(t *testing.T) {
	const config = `primitive far ocf:pacemaker:remote
primitive p meta.is-managed=false
primitive q
primitive w
xml constraints <rsc_order id="needs" first="q" then="w"/>
location prefers q far 100
location second q n2 50
location home w n2 INFINITY
ran n1 far stop
ran n2 q start
ran n2 w start
xml status <node_state id="far" uname="far" remote_node="true" absent="false" in_ccm="false"><lrm id="far"><lrm_resources/></lrm></node_state>
ran far p start
ran far q stop
`
	scheduleOnTwoNodes(t, "", config).checkAbsent(t, "w_stop_0")
}
