// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// This test checks that maintenance mode prevents the fencing of the lost node n1, even if the parameters of the
// unfencing device have changed after n1 was unfenced.
func TestChangedUnfencingDeviceCausesNoFencingInMaintenanceMode(t *testing.T) {
	const config = `option maintenance-mode=true
primitive disks stonith:fence_scsi meta.provides=unfencing
primitive p
`
	for name, digests := range map[string]string{"control": "", "changed device": " transient.#digests-all=disks:fence_scsi:old,"} {
		t.Run(name, func(t *testing.T) {
			scheduleOnTwoNodes(t, "lost transient.#node-unfenced=1"+digests, config).checkAbsent(t, "stonith-n1")
		})
	}
}

// This test checks that the cluster connects to the guest node g after the guest's node_state was deleted. The
// guest's container is running. Either the container or a resource that prefers g is ordered after the resource
// base, which has to migrate. In the control case, the node_state still exists.
func TestGuestWithoutNodeStateConnectsWhilePrerequisiteMigrates(t *testing.T) {
	const config = `primitive vm meta.remote-node=g
primitive base meta.allow-migrate=true
primitive p
location h base n2 100
location v vm n1 100
location l p g 100
ran n1 p monitor rc=7
ran n2 p monitor rc=7
ran n1 g monitor rc=7 type=remote container=vm
ran n2 g monitor rc=7 type=remote container=vm
ran n1 vm start
ran n2 vm monitor rc=7
ran n1 base start
ran n2 base monitor rc=7
`
	const idle = `xml status <node_state id="g" uname="g" remote_node="true" in_ccm="false" absent="false">` +
		`<lrm id="g"><lrm_resources/></lrm></node_state>` + "\nran g p stop\n"
	for _, order := range []string{"order o base vm", "order o base p", "order o base vm symmetrical=false"} {
		for name, state := range map[string]string{"control": idle, "deleted state": ""} {
			t.Run(order+", "+name, func(t *testing.T) {
				if w := scheduleOnTwoNodes(t, "", config+state+order); w["g_start_0@n1"] == nil {
					t.Errorf("the guest is never connected: %v", w)
				}
			})
		}
	}
}

// This test checks that the promotion in replica b-1 waits until the container of replica b-0 has been probed on
// n1. Replica b-0 was down, and an administrator has refreshed its container. Before the refresh, the
// administrator might have started the container on n1 by hand and promoted the instance in it.
func TestPromotionWaitsForProbeOfStoppedReplica(t *testing.T) {
	const config = `bundle b podman.image=i podman.replicas=2 podman.promoted-max=1 network.control-port=9999
  primitive p
xml status <node_state id="b-0" uname="b-0" remote_node="true" in_ccm="false" absent="false"><lrm id="b-0"><lrm_resources/></lrm></node_state>
xml status <node_state id="b-1" uname="b-1" remote_node="true" in_ccm="true" absent="false"/>
xml b-1 <transient_attributes id="t"><instance_attributes id="i"><nvpair id="v" name="master-p" value="5"/></instance_attributes></transient_attributes>
ran b-0 p stop
ran n2 b-podman-1 monitor op-digest=none
ran n2 b-1 start type=remote container=b-podman-1
ran b-1 p monitor
ran n2 b-podman-0 monitor rc=7
ran n1 b-podman-1 monitor rc=7
ran n1 b-0 monitor rc=7 type=remote container=b-podman-0
ran n2 b-0 monitor rc=7 type=remote container=b-podman-0
ran n1 b-1 monitor rc=7 type=remote container=b-podman-1
`
	for name, ban := range map[string]string{"control": "", "n1 is banned": "location ban b n1 -INFINITY\n"} {
		t.Run(name, func(t *testing.T) {
			scheduleOnTwoNodes(t, "", config+ban).checkOrder(t, "b-podman-0_monitor_0@n1", "p_promote_0@b-1")
		})
	}
}
