// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"fmt"
	"testing"
)

func TestRemoteConnectionDoesNotCountAsNodeLoad(t *testing.T) {
	const config = `primitive far ocf:pacemaker:remote
primitive p
location fence f n2 100
location connection far n1 100
location ban p far -INFINITY
ran n1 p start
ran n2 p monitor rc=7 target=7
xml nodes <node id="far" uname="far" type="remote"/>
`
	const state = `xml status <node_state id="far" uname="far" remote_node="true" `
	// Add a second remote connection on n1. Apart from the connection "far", n1 and n2 then run the same number of
	// resources. Resource "p" moves to n2 if the scheduler counts "far" among the resources of n1. Otherwise, "p" stays
	// on n1.
	const second = "\nprimitive other ocf:pacemaker:remote\nlocation second other n1 100\nran n1 other start\nlocation ban2 p other -INFINITY"
	t.Run("the remote node is down", func(t *testing.T) {
		w := scheduleOnTwoNodes(t, "", config+state+`in_ccm="false" absent="true" node_fenced="1"/>`+second)
		w.checkAbsent(t, "p_stop_0")
	})
	t.Run("the remote node is connected", func(t *testing.T) {
		w := scheduleOnTwoNodes(t, "", config+state+`in_ccm="true" absent="false"/>`+"\nran n1 far start"+second)
		w.checkOrder(t, "p_stop_0@n1", "p_start_0@n2")
	})
}

// This test checks that a clone instance on a remote node gets a notification only if the remote node can be
// reached. Node n1 hosts the remote connection and is lost. The remote node can be reached only if n2 takes over
// the connection, which requires quorum.
func TestRemoteNodeIsNotifiedOnlyIfReachable(t *testing.T) {
	const config = `primitive far ocf:pacemaker:remote
clone c meta.notify=true
  primitive p
location ban c n2 -INFINITY
ran n1 far start
ran n2 p start
xml status <node_state id="far" uname="far" remote_node="true" in_ccm="true" absent="false"><lrm id="far"><lrm_resources/></lrm></node_state>
ran far p start
`
	const notification = "p_pre_notify_stop_0@far"
	t.Run("without quorum", func(t *testing.T) {
		w := scheduleOnTwoNodes(t, "lost", "quorum 0\n"+config)
		w.checkAbsent(t, notification)
		w.checkOrder(t, "p_pre_notify_stop_0@n2", "p_stop_0@n2")
	})
	t.Run("with quorum", func(t *testing.T) {
		scheduleOnTwoNodes(t, "lost", config).checkOrder(t, notification, "p_stop_0@n2")
	})
}

// This test checks that a remote node that was deleted from the configuration is fenced exactly once. Node n1
// hosts the remote node's connection and is lost. The remote node must be fenced before its resource "p" starts on
// n2. After that fencing has been recorded, the remote node must not be fenced again.
func TestDeletedRemoteNodeIsFencedOnlyOnce(t *testing.T) {
	const config = `primitive p
ran n1 far start type=remote
xml status <node_state id="far" uname="far" remote_node="true" kind="remote" `
	w := scheduleOnTwoNodes(t, "lost", config+`in_ccm="true" absent="false"><lrm id="far"><lrm_resources/></lrm></node_state>`+"\nran far p start")
	w.checkOrder(t, "stonith-far-reboot@far", "p_start_0@n2")
	w = scheduleOnTwoNodes(t, "lost", config+`in_ccm="false" absent="true" node_fenced="1"/>`)
	w.checkAbsent(t, "stonith-far")
}

// This test checks that no resource moves to a remote node whose connection is being stopped.
// The node is already marked as absent, but the connection's history does not show the stop
// yet. The scheduler assumes that an absent node runs nothing, so it would lose track of a
// resource that migrated there.
func TestResourceAvoidsRemoteNodeThatIsDisconnecting(t *testing.T) {
	const config = `primitive far ocf:pacemaker:remote
primitive p meta.allow-migrate=true
location connection far n1 100
location home p far 100
location second p n2 50
ran n1 far start
ran n2 p start
xml status <node_state id="far" uname="far" remote_node="true" %s><lrm id="far"><lrm_resources/></lrm></node_state>
ran far p stop`
	w := scheduleOnTwoNodes(t, "", fmt.Sprintf(config, `in_ccm="true" absent="false"`))
	w.checkOrder(t, "p_migrate_to_0@n2", "p_migrate_from_0@far")
	w = scheduleOnTwoNodes(t, "", fmt.Sprintf(config, `in_ccm="false" absent="true"`))
	w.checkAbsent(t, "p_migrate_to_0")
	w.checkAbsent(t, "p_stop_0")
	w.checkAbsent(t, "stonith-far")
}
