// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"testing"

	"github.com/quorate/quorate/cib/opdigest"
)

// The connection to an unprobed remote node fails to start. If reconnect_interval is set, the node must be fenced,
// because the cluster could otherwise retry the connection forever. Without reconnect_interval, the node must not be
// fenced yet.
func TestUnprobedRemoteNodeIsFencedWithReconnectInterval(t *testing.T) {
	const failedStart = `primitive p
location l p n2 100
xml nodes <node id="far" uname="far" type="remote"/>
xml status <node_state id="far" uname="far" remote_node="true" in_ccm="true" absent="false"><lrm id="far"><lrm_resources/></lrm></node_state>
ran n1 far start rc=1 last-rc-change=1800000000`
	t.Run("with a reconnect interval", func(t *testing.T) {
		digest := " op-digest=" + opdigest.All(map[string]string{"reconnect_interval": "10s"})
		w := scheduleOnTwoNodes(t, "", "primitive far ocf:pacemaker:remote params.reconnect_interval=10s\n"+failedStart+digest)
		w.checkOrder(t, "stonith-far-reboot@far", "p_start_0@n2")
	})
	t.Run("without a reconnect interval", func(t *testing.T) {
		scheduleOnTwoNodes(t, "", "primitive far ocf:pacemaker:remote\n"+failedStart).checkAbsent(t, "stonith-far")
	})
}
