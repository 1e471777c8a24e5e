// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// This test checks that the lost node n1 is not fenced in maintenance mode. That must hold even if n1 was last unfenced
// with device parameters that have since changed.
func TestLostNodeIsNotFencedInMaintenanceMode(t *testing.T) {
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

// This test checks that the cluster connects to the guest node g even though the node_state of g has been deleted.
// The guest's container "vm" is running, and the resource p prefers g. The resource "base" has to migrate, and
// either "vm" or p is ordered after "base". The control case is the same scenario with the node_state intact.
func TestClusterConnectsToGuestWithDeletedNodeState(t *testing.T) {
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

// This test checks that the instance in bundle replica b-1 is promoted only after the container of replica b-0 has
// been probed on node n1. The history shows b-0 as stopped, but a refresh has erased the history of its container
// on n1. An administrator might have started that container by hand before the refresh and promoted the instance
// inside it. Only the probe can rule out a second promoted instance.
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
