// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks that the cluster does not treat a remote node as idle after an unrecorded migration of a VM to
// that node. The CIB has a list, was_active, of the resources that might be active on a node. The cluster node
// that holds the remote connection loses power before it can add the incoming VM to that list. The VM nevertheless
// arrives on the remote node. The VM must not start elsewhere until the remote node has been fenced or has stopped
// the VM.
func TestUnrecordedMigrationToRemoteNodeDoesNotCauseSecondStart(t *testing.T) {
	const (
		resources = "remote\nresource name=web prefer=node2 kind=vm migrate_to=5s\nwrite\n"
		slow      = "cluster nodes=3\ndevice kind=switch time=2s delay=30s\n" + resources
		plain     = "cluster nodes=3\n" + resources
		outage    = "partition node=far for=400s\nmove resource=web to=far after=6s\n"
		hang      = "hang daemon=cibd node=host:far for=20s\nmove resource=web to=far via=node2 after=8s\n"
		loss      = "power-off node=host:far for=60s on=migrate_to after=1s\n"
		disable   = "connection do=disable via=node2 after=100ms\n"
	)
	for _, c := range []struct{ name, control, faulty string }{
		// In the first two test cases, the control scenario moves the VM earlier in the
		// network outage. The DC therefore sends migrate_to before the node that holds the
		// connection has noticed the outage.
		{"session is interrupted", slow + strings.Replace(outage, "after=6s", "after=1s", 1) + loss, slow + outage + loss},
		{
			"session is interrupted and connection is disabled",
			plain + strings.Replace(outage, "after=6s", "after=1s", 1) + loss + disable, plain + outage + loss + disable,
		},
		{"CIB daemon hangs", plain + "move resource=web to=far\n" + loss + disable, plain + hang + loss + disable},
	} {
		t.Run(c.name, func(t *testing.T) { keepsGuarantees(t, variant{text: c.control}, variant{text: c.faulty}, nil) })
	}
}

// This test checks that a remote node does not count as idle when a VM is just beginning to migrate there. The scenario
// has only one fault: just as the DC sends the migrate_to action, the cluster node that holds the connection loses
// power. In the control case, that node loses power one second later.
func TestRemoteTargetCountsAsActiveOnceMigrationBegins(t *testing.T) {
	text := func(delay string) variant {
		return variant{text: `cluster nodes=4
remote reconnect=10s
resource name=web prefer=node2 kind=vm migrate_to=5s
write
move resource=web to=far
power-off node=host:far for=60s after=` + delay + `
connection do=disable after=100ms`}
	}
	for name, delays := range map[string][]string{"control": {"1s"}, "scenario": {"5ms", "6ms", "7ms"}} {
		t.Run(name, func(t *testing.T) {
			for _, delay := range delays {
				if _, failure := text(delay).play(t, 0); failure != nil {
					t.Errorf("after %s: %v", delay, failure)
				}
			}
		})
	}
}

// This test checks that an old, interrupted migration does not cause the fencing of its remote target. While a VM
// is migrating to a remote node, the source node is fenced. A probe shows that the VM has not arrived on the
// remote node, and the VM starts on another node. Much later, the cluster node that holds the connection loses
// power, and no other node starts the connection. The remote node is healthy and runs no resources, so it must not
// be fenced. In the control cases, the migration completes before the source node is fenced.
func TestIdleRemoteNodeIsNotFencedAfterInterruptedMigration(t *testing.T) {
	const (
		start = `cluster nodes=4
remote
resource name=web prefer=node2 kind=vm migrate_to=5s
move resource=web to=far
fence node=node2 via=node3 on=migrate_to after=1s
move resource=web to=node3 after=10ms
write after=120s
`
		loss    = "power-off node=host:far for=60s\n"
		disable = "connection do=disable after=300ms\n"
		standby = "disable resource=web for=600s\nstandby node=node2 for=300s after=20s\nstandby node=node3 for=300s after=20s\n" +
			"standby node=node4 for=300s after=20s\n"
	)
	for name, steps := range map[string]string{
		"connection is disabled":     loss + disable,
		"after a refresh":            "refresh\n" + loss + disable,
		"other nodes are in standby": standby + "power-off node=host:far for=60s after=30s\n",
	} {
		t.Run(name, func(t *testing.T) {
			v := variant{text: start + steps}
			keepsGuarantees(t, v.without(" on=migrate_to after=1s"), v, func(trace string) string {
				if strings.Contains(trace, "the fence agent starts: reboot far") {
					return "the idle remote node was fenced"
				}
				return ""
			})
		})
	}
}
