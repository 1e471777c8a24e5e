// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// checkAppStopsBeforeGuest checks that app is stopped before the guest node "inner" goes down. The guest runs a
// prerequisite of app. The checkers cover this order only in scenarios without faults.
func checkAppStopsBeforeGuest(trace string) string {
	before, _, found := strings.Cut(trace, "inner goes down: its container was stopped")
	switch {
	case !found:
		return "the scenario did not stop the container"
	case !strings.Contains(before, "agent: stop of app begins"):
		return "the container that runs web was stopped while app, which is ordered after web, was still running"
	}
	return ""
}

// This test evacuates a host with two guests, and one of the virtual machines has to stop during its migration. A
// resource in the other guest depends on a resource in that machine, so the dependent has to stop first. In the
// control, the dependent runs on a cluster node.
func TestContainerStopWaitsForDependentInMigratingGuest(t *testing.T) {
	const cluster = `cluster nodes=3
resource name=box kind=vm guest=inner prefer=node1 migrate_to=8s
resource name=box2 kind=vm guest=other prefer=node1 migrate_to=20s
resource name=web prefer=inner
resource name=app after=web prefer=other
`
	for name, steps := range map[string]string{
		"disabled":         "standby node=node1\ndisable resource=box on=migrate_to after=1s",
		"reconfigured":     "standby node=node1\nset resource=box on=migrate_to after=1s",
		"failed migration": "fail-action resource=box action=migrate_to how=error\nstandby node=node1",
	} {
		t.Run(name, func(t *testing.T) {
			control := variant{text: strings.Replace(cluster, "prefer=other", "prefer=node3", 1) + steps}
			keepsGuarantees(t, control, variant{text: cluster + steps}, checkAppStopsBeforeGuest)
		})
	}
}

// This test disables a virtual machine during its migration, and then refreshes a resource that depends on a resource
// in the guest. The container must not stop until the dependent has been probed and stopped.
func TestContainerStopWaitsForProbeOfDependent(t *testing.T) {
	const refresh = "\nrefresh resource=app after=6s"
	v := variant{text: `cluster nodes=3
resource name=box kind=vm guest=inner prefer=node1 migrate_to=8s
resource name=web prefer=inner
resource name=app after=web prefer=node3 monitor=3s
move resource=box to=node2
write on=migrate_to after=500ms` + refresh + `
disable resource=box after=500ms`}
	control := variant{text: strings.Replace(v.text, refresh, "\nwrite after=6s", 1)}
	keepsGuarantees(t, control, v, checkAppStopsBeforeGuest)
}

// This test moves a resource out of a guest while that guest is migrating, and is therefore disconnected. Fencing is
// disabled, so the checkers would accept a second copy. The resource must still stop before it starts elsewhere.
func TestResourceOfMigratingGuestRunsOnceWithoutFencing(t *testing.T) {
	v := variant{text: `cluster fencing=none
resource name=box kind=vm guest=inner prefer=node1 migrate_to=8s
resource name=web prefer=inner
move resource=box to=node2
move resource=web to=node3 on=migrate_to after=1s`}
	keepsGuarantees(t, v.without(" fencing=none"), v, func(trace string) string {
		before, _, hasMoved := strings.Cut(trace, "node3 agent: start of web begins")
		if !hasMoved || !strings.Contains(before, "inner agent: stop of web begins") {
			return "web did not stop in the guest and then start on node3:\n" + stepsAndActions(trace)
		}
		return ""
	})
}
