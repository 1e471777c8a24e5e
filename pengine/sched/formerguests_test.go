// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"strings"
	"testing"
)

// reassignedName is a CIB fragment in which the resource p runs on the guest node g and prefers n2. After p
// started, the configuration assigned the node name g to a different container, vm2.
const reassignedName = `primitive vm2 meta.remote-node=g
ran n1 vm2 monitor rc=7
ran n2 vm2 monitor rc=7
primitive p
location l p n2 100
ran n1 p monitor rc=7
ran n2 p monitor rc=7
ran g p start
`

func TestResourcesLeaveGuestNodeWhenContainerChanges(t *testing.T) {
	for name, vm := range map[string]string{"it is deleted": "", "it stays": "primitive vm\nlocation lv vm n1 100\n"} {
		t.Run(name, func(t *testing.T) {
			text := runningGuest + vm + reassignedName
			scheduleOnTwoNodes(t, "", text).checkOrder(t, "p_stop_0@g", "p_start_0@n2")
			scheduleOnTwoNodes(t, "", text+"ran n1 g monitor interval=30s rc=1").checkOrder(t, "vm_stop_0@n1", "p_start_0@n2")
			scheduleOnTwoNodes(t, "", text+"ran n1 g stop").checkOrder(t, "vm_stop_0@n1", "p_start_0@n2")
		})
	}
}

func TestResourcesLeaveRemoteNodeThatBecomesGuestNode(t *testing.T) {
	remote := strings.NewReplacer(`<lrm id="far"/>`, `<lrm id="g"><lrm_resources/></lrm>`,
		`absent="false"`, `absent="false" address="192.0.2.1 3121"`, "far start", "g start type=remote", "far", "g").Replace(runningRemote)
	scheduleOnTwoNodes(t, "", remote+reassignedName).checkOrder(t, "p_stop_0@g", "p_start_0@n2")
}

func TestGuestSwitchesContainersAfterTheOldOneStops(t *testing.T) {
	text := strings.Replace(runningGuest, `in_ccm="true"`, `in_ccm="false"`, 1) + reassignedName +
		"ran g p stop\nran n1 g stop\nlocation lv vm2 n2 100\n"
	scheduleOnTwoNodes(t, "", text).checkAbsent(t, "g_start")
	scheduleOnTwoNodes(t, "", text+"ran n1 vm stop").checkOrder(t, "vm2_start_0@n2", "g_start_0@n2")
	scheduleOnTwoNodes(t, "", text+"primitive vm").checkOrder(t, "vm2_start_0@n2", "g_start_0@n2")
}

func TestRenamedGuestConnectsAfterOldConnectionStops(t *testing.T) {
	const text = runningGuest + `primitive vm meta.remote-node=h
location lv vm n1 100
primitive p
ran n1 p monitor rc=7
ran n2 p monitor rc=7
ran g p start
`
	w := scheduleOnTwoNodes(t, "", text)
	w.checkOrder(t, "p_stop_0@g", "g_stop_0@n1")
	w.checkAbsent(t, "h_start")
	w.checkAbsent(t, "vm_stop")

	disconnected := strings.Replace(text, `in_ccm="true"`, `in_ccm="false"`, 1) + "ran g p stop\nran n1 g stop\n"
	w = scheduleOnTwoNodes(t, "", disconnected)
	w.checkOrder(t, "h_start_0@n1", "p_monitor_0@h")
	w.checkAbsent(t, "vm_stop")
}

func TestNewGuestContainerOnARemoteNodeWaitsForTheOldOneToStop(t *testing.T) {
	const far = "primitive far ocf:pacemaker:remote\nlocation lv vm2 far 100\n" + runningRemote
	scheduleOnTwoNodes(t, "", runningGuest+reassignedName+far).checkAbsent(t, "vm2_start_0@far")
}

func TestBundleStopsBeforeSwitchingFromPodmanToDocker(t *testing.T) {
	const text = `bundle b docker.image=i docker.replicas=2 docker.promoted-max=1 network.control-port=9999
  primitive p
` + runningReplicas + "ran b-1 p promote\n"
	w := scheduleOnTwoNodes(t, "", text)
	w.checkAbsent(t, "p_promote")
	w.checkAbsent(t, "b-docker-0_start")
	w.checkOrder(t, "p_demote_0@b-1", "b-podman-1_stop_0@n1")

	stopped := "ran b-0 p stop\nran b-1 p stop\nran n2 b-0 stop\nran n1 b-1 stop\nran n2 b-podman-0 stop\nran n1 b-podman-1 stop\n"
	scheduleOnTwoNodes(t, "", text+stopped).checkOrder(t, "b_start_0@", "b-docker-0_start_0@n1")
}
