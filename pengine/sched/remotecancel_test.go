// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// A demotion waits for the cancellation of the promoted role's monitor. On a remote node whose connection has to stop
// and cannot start again, both must run while the connection still works.
func TestInstanceIsDemotedBeforeConnectionStopsForGood(t *testing.T) {
	w := scheduleOnTwoNodes(t, "", `xml nodes <node id="far" uname="far" type="remote"/>
xml status <node_state id="far" uname="far" remote_node="true" in_ccm="true" absent="false"/>
primitive far ocf:pacemaker:remote
primitive base meta.target-role=Stopped
order o base far
clone dbs meta.promotable=true meta.clone-max=1
  primitive db op.monitor=10s,role=Promoted
location l dbs far 100
ran n2 base start
ran n2 far start
ran far db promote
ran far db monitor interval=10s rc=8 target=8
`)
	w.checkOrder(t, "db_monitor_10000@far", "db_demote_0@far")
	w.checkOrder(t, "db_demote_0@far", "far_stop_0@n2")
	w.checkOrder(t, "far_stop_0@n2", "base_stop_0@n2")
}
