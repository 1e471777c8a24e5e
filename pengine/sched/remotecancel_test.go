// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// This test checks that an instance on a remote node is demoted before the node's connection
// stops for good. The demotion has to wait until the monitor for the promoted role has been
// canceled. Both the cancellation and the demotion must therefore run while the connection
// still works.
func TestInstanceIsDemotedBeforeItsRemoteConnectionStops(t *testing.T) {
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
