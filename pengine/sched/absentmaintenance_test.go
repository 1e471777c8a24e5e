// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// withAbsentNode runs a check twice on a cluster in which node n1 is in maintenance mode. In the control case, n1
// is online. In the other case, the cluster services on n1 have been shut down.
func withAbsentNode(t *testing.T, text string, check func(*testing.T, waitingGraph)) {
	t.Helper()
	for title, node := range map[string]string{"control": "", "stopped": "offline"} {
		t.Run(title, func(t *testing.T) { check(t, scheduleBundle(t, node+" attr.maintenance=true", text)) })
	}
}

// This test checks that the recovery of a resource does not wait for a node that the resource does not need. Node
// n1 is in maintenance mode and offline, and the resource "app" has failed on n2. Everything that "app" needs is
// running on n2, so "app" must restart there.
func TestRecoveryDoesNotWaitForOfflineNodeInMaintenance(t *testing.T) {
	const failed = "primitive app\nran n2 app start\nran n2 app monitor interval=10s rc=7\n"
	for title, config := range map[string]string{
		"another replica of the bundle runs": `bundle b podman.image=i podman.replicas=2
order o b app
ran n1 b-podman-0 start provider=heartbeat type=podman
ran n2 b-podman-1 start provider=heartbeat type=podman
`,
		"only another resource needs the promoted instance": `clone c meta.promotable=true
  primitive p
primitive ip
order o c app
order o2 c ip first-action=promote then-action=start
ran n1 p start
ran n1 p promote
ran n1 ip start
ran n2 p start
`,
		"either of two resources suffices": `primitive a
primitive b
xml constraints <rsc_order id="o"><resource_set id="s" sequential="false" require-all="false">` +
			`<resource_ref id="a"/><resource_ref id="b"/></resource_set>` +
			`<resource_set id="t"><resource_ref id="app"/></resource_set></rsc_order>
ran n1 a start
ran n2 b start
`,
	} {
		t.Run(title, func(t *testing.T) {
			withAbsentNode(t, failed+config, func(t *testing.T, w waitingGraph) {
				w.checkOrder(t, "app_stop_0@n2", "app_start_0@n2")
			})
		})
	}
}
