// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/opdigest"
)

// This test checks whether an unprobed remote node is fenced after its connection has failed to start on n1. If
// the settings let the cluster retry the connection forever, the remote node must be fenced immediately. With the
// default settings, the remote node must not be fenced yet, because the other cluster nodes try to connect first.
func TestUnreachableRemoteNodeIsFencedAtOnceIfRetriesAreUnlimited(t *testing.T) {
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
	for _, setting := range []string{" meta.failure-timeout=60s", " meta.migration-threshold=0", "\noption start-failure-is-fatal=false"} {
		t.Run(strings.TrimSpace(setting), func(t *testing.T) {
			w := scheduleOnTwoNodes(t, "", "primitive far ocf:pacemaker:remote"+setting+"\n"+failedStart)
			w.checkOrder(t, "stonith-far-reboot@far", "p_start_0@n2")
		})
	}
	t.Run("with the default settings", func(t *testing.T) {
		scheduleOnTwoNodes(t, "", "primitive far ocf:pacemaker:remote\n"+failedStart).checkAbsent(t, "stonith-far")
	})
}

// This test checks that a resource does not wait for a guest node to which the cluster has failed to connect. The
// resource p prefers an idle guest, and the guest's container is about to start again. If the last connection
// attempt succeeded, p must wait and start on the guest. If the attempt failed, p must start on n2. The scheduler
// reads the result of the attempt from the start_failed attribute, because failures in the connection's history
// might have expired.
func TestResourceDoesNotWaitForGuestThatFailedToConnect(t *testing.T) {
	for state, start := range map[string]string{
		`absent="true" node_fenced="1" start_failed="false"`: "p_start_0@g",
		`absent="true" node_fenced="1" start_failed="true"`:  "p_start_0@n2",
		`absent="false" node_fenced="0" start_failed="true"`: "p_start_0@n2",
	} {
		w := scheduleOnTwoNodes(t, "", `primitive vm meta.remote-node=g
primitive p
location first p g 200
location second p n2 100
xml status <node_state id="g" uname="g" remote_node="true" in_ccm="false" `+state+"/>")
		if _, ok := w[start]; !ok {
			t.Errorf("with %s, %s is missing from %v", state, start, w)
		}
	}
}

// This test checks that the resource p is probed on a guest node before it starts on n2. The guest's connection
// failed, and the failure was cleaned up before the guest was fenced, so p might still be running on the guest.
func TestGuestIsProbedAfterCleanupOfFailedConnection(t *testing.T) {
	for _, state := range []string{"", `absent="false" in_ccm="true"`, `absent="false" in_ccm="false" unprobed="p"`} {
		w := scheduleOnTwoNodes(t, "", `primitive vm meta.remote-node=g
primitive p
location l p n2 100
xml status <node_state id="g" uname="g" remote_node="true" start_failed="true" `+state+`/>
ran n1 vm start
ran n2 vm monitor rc=7
`)
		w.checkOrder(t, "p_monitor_0@g", "p_start_0@n2")
	}
}

// This test checks that a guest node is fenced if it has no history and its connection has failed to start. Only
// fencing can establish that no resources run on such a guest. Without the fencing, every transition would wait for the
// guest.
func TestGuestIsFencedIfFirstConnectionFails(t *testing.T) {
	w := scheduleOnTwoNodes(t, "", `primitive vm meta.remote-node=g
primitive p
location first p g 200
location second p n2 100
xml status <node_state id="g" uname="g" remote_node="true" start_failed="true"/>
ran n1 vm start
ran n2 vm monitor rc=7
ran n1 g start type=remote container=vm rc=1
`)
	w.checkOrder(t, "vm_stop_0@n1", "stonith-g-reboot@g")
	w.checkOrder(t, "stonith-g-reboot@g", "p_start_0@n2")
}

// This test checks that the promotion in replica b-0 does not wait for the connection to replica b-1. The last
// attempt to connect to b-1 failed, and its container is about to start again.
func TestPromotionDoesNotWaitForFailingReplica(t *testing.T) {
	w := scheduleOnTwoNodes(t, "", `bundle b podman.image=i podman.replicas=2 podman.promoted-max=1 network.control-port=9999
  primitive p
`+strings.Replace(runningReplicas, `uname="b-1" remote_node="true" in_ccm="true" absent="false"`,
		`uname="b-1" remote_node="true" in_ccm="false" absent="true" node_fenced="1" start_failed="true"`, 1)+`
ran n1 b-1 stop type=remote container=b-podman-1
ran n1 b-podman-1 stop
`)
	if _, ok := w["p_promote_0@b-0"]; !ok || w.waits("p_promote_0@b-0", "b-1_start_0@n1", map[string]bool{}) {
		t.Errorf("the promotion is missing, or waits for the connection: %v", w)
	}
}

// This test checks that the start of the resource p waits until a guest's container has been probed on n1. The
// guest node was fenced, but a refresh has erased the container's history on n1. An administrator might have
// started the container there by hand.
func TestStartWaitsUntilTheContainerOfAFencedGuestIsProbed(t *testing.T) {
	const rest = `
primitive p
location l p n2 100
ran n2 vm monitor rc=7
xml status <node_state id="g" uname="g" remote_node="true" in_ccm="false" absent="true" node_fenced="1" start_failed="%t"/>`
	for _, container := range []string{"", " meta.target-role=Stopped", "\nlocation h vm n2 100"} {
		for _, startFailed := range []bool{false, true} {
			w := scheduleOnTwoNodes(t, "", "primitive vm meta.remote-node=g"+container+fmt.Sprintf(rest, startFailed))
			w.checkOrder(t, "vm_monitor_0@n1", "p_start_0@n2")
		}
	}
}
