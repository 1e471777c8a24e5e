// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

func TestDependentStopsFirstWhenPrerequisiteMovesIntoBundle(t *testing.T) {
	w := scheduleOnTwoNodes(t, "", `bundle b podman.image=i network.control-port=3122
  primitive svc
primitive app
order o b app
ran n1 svc start
ran n2 app start
`)
	w.checkOrder(t, "app_stop_0@n2", "svc_stop_0@n1")
}

func TestMonitorsResumeOnlyForResourcesThatStayOnAReconnectedNode(t *testing.T) {
	w := scheduleOnTwoNodes(t, "", `primitive far ocf:pacemaker:remote
xml status <node_state id="far" uname="far" remote_node="true" in_ccm="true" absent="false" kind="remote"/>
primitive leaves op.monitor=10s
primitive stays op.monitor=10s
location a leaves far -INFINITY
location b stays far INFINITY
location c far n1 INFINITY
node n3 lost
ran n3 far start
ran far leaves start
ran far leaves monitor interval=10s
ran far stays start
ran far stays monitor interval=10s
`)
	w.checkOrder(t, "far_start_0@n1", "stays_monitor_10000@far")
	w.checkAbsent(t, "leaves_monitor_10000@far")
}
