// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// remoteBeforeItsHolder is a CIB fragment whose status section lists the remote node "far" before the cluster node
// n3. That order arises if n3 joins the cluster after the remote node.
const remoteBeforeItsHolder = `option shutdown-lock=true
xml nodes <node id="far" uname="far" type="remote"/>
xml status <node_state id="far" uname="far" remote_node="true" in_ccm="true" absent="false"/>
node n3
primitive p op.monitor=10s
location l p far 100
ran far p start
`

// With shutdown-lock enabled, a remote node must still be recognized as connected if the status section lists it
// before the node that hosts its connection.
func TestRemoteNodeCountsAsConnectedWithShutdownLock(t *testing.T) {
	const (
		text       = remoteBeforeItsHolder + "primitive far ocf:pacemaker:remote"
		connection = "\nran n3 far start\n"
	)
	t.Run("a failed resource is recovered", func(t *testing.T) {
		w := scheduleOnTwoNodes(t, "", text+connection+"ran far p monitor interval=10s rc=7")
		w.checkOrder(t, "p_stop_0@far", "p_start_0@far")
	})
	t.Run("a running monitor is left alone", func(t *testing.T) {
		scheduleOnTwoNodes(t, "", text+connection+"ran far p monitor interval=10s").checkAbsent(t, "p_monitor_10000")
	})
	t.Run("the connection stops without fencing", func(t *testing.T) {
		w := scheduleOnTwoNodes(t, "", text+" meta.target-role=Stopped"+connection)
		w.checkAbsent(t, "stonith")
		w.checkOrder(t, "p_stop_0@far", "far_stop_0@n3")
	})
}
