// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// This test checks that the scheduler makes progress while the guest node g is disconnected. It tries many
// configurations, in which the guest's node_state shows an idle guest, shows a fenced guest, or has been deleted.
// Each graph must be free of cycles, and must either start the resource p or connect to the guest.
func TestSchedulerMakesProgressWithDisconnectedGuest(t *testing.T) {
	const state = `xml status <node_state id="g" uname="g" remote_node="true" in_ccm="false" `
	const history = `><lrm id="g"><lrm_resources/></lrm></node_state>` + "\nran g p stop\n"
	for stateName, stateText := range map[string]string{
		"deleted": "", "idle": state + `absent="false"` + history, "fenced": state + `absent="true" node_fenced="1"/>` + "\n",
	} {
		for _, meta := range []string{"", " meta.allow-migrate=true", " meta.target-role=Stopped"} {
			for _, probes := range []string{"", "ran n1 vm start\nran n2 vm monitor rc=7\n", "ran n1 vm start\n", "ran n2 vm monitor rc=7\n"} {
				for _, p := range []string{"primitive p\nlocation l p n2 100\n", "clone c meta.interleave=true\n  primitive p\nran n1 p start\n"} {
					top := map[byte]string{'p': "p", 'c': "c"}[p[0]]
					for _, order := range []string{"", `first="` + top + `" then="vm"`, `first="` + top + `" then="vm" kind="Optional"`} {
						for _, host := range []string{"n1", "n2"} {
							text := "primitive vm meta.remote-node=g" + meta + "\n" + p + "location h vm " + host + " 100\n" + stateText + probes
							if order != "" {
								text += `xml constraints <rsc_order id="o" ` + order + "/>\n"
							}
							w := scheduleOnTwoNodes(t, "", text)
							for name := range w {
								for _, in := range w[name] {
									if w.waits(in, name, map[string]bool{}) {
										t.Errorf("cycle: %s %q %q %s %q %s", stateName, meta, probes, top, order, host)
									}
								}
							}
							_, starts := w["p_start_0@n2"]
							_, connects := w["g_start_0@"+host]
							if !starts && !connects && w["p:1_start_0@n2"] == nil {
								t.Errorf("no start: %s %q %q %s %q %s", stateName, meta, probes, top, order, host)
							}
						}
					}
				}
			}
		}
	}
}

// This test checks that the cluster connects to a disconnected guest node whose node_state was deleted. The
// guest's container has to migrate from n1 to n2, and the resource p is waiting to start on the guest. The
// migration must not prevent the connection. The control case runs the same scenario without deleting the
// node_state.
func TestClusterReconnectsToAMigratingGuestWithoutANodeState(t *testing.T) {
	const config = `primitive vm meta.remote-node=g meta.allow-migrate=true
primitive p
location h vm n2 100
location l p g 100
ran n1 p monitor rc=7
ran n2 p monitor rc=7
ran n1 g monitor rc=7 type=remote container=vm
ran n2 g monitor rc=7 type=remote container=vm
ran n1 vm start
ran n2 vm monitor rc=7
`
	for title, state := range map[string]string{
		"control": `xml status <node_state id="g" uname="g" remote_node="true" in_ccm="false" absent="false">` +
			`<lrm id="g"><lrm_resources/></lrm></node_state>` + "\nran g p stop\n",
		"deleted state": "",
	} {
		t.Run(title, func(t *testing.T) {
			w := scheduleOnTwoNodes(t, "", config+state)
			if w["g_start_0@n1"] == nil && w["g_start_0@n2"] == nil {
				t.Errorf("the guest is never connected: %v", w)
			}
		})
	}
}

// This test checks that the lost node n1 is not fenced in maintenance mode, even though it might be running a
// guest node. The guest's container has not been probed on n1. The test also checks the same cluster without
// maintenance mode. In that case, n1 must be fenced before the resource p starts.
func TestMaintenanceModePreventsFencingForUnprobedContainer(t *testing.T) {
	const config = "primitive p meta.requires=quorum\nlocation l p n2 100\nprimitive vm meta.remote-node=g\nran n2 vm monitor rc=7\n"
	for _, state := range []string{"", `xml status <node_state id="g" uname="g" remote_node="true" in_ccm="false" absent="true" node_fenced="1"/>`} {
		scheduleOnTwoNodes(t, "lost", config+state).checkOrder(t, "stonith-n1-reboot@n1", "p_start_0@n2")
		scheduleOnTwoNodes(t, "lost", "option maintenance-mode=true\n"+config+state).checkAbsent(t, "stonith-n1")
	}
}
