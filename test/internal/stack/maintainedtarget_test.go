// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks that a VM does not start a second time after its migration target has shut down during
// maintenance. The target node is put into maintenance while migrate_to is running, so migrate_from never runs. An
// administrator then stops the cluster stack on the target, and the VM keeps running there. The cluster must not
// start the VM on another node. In the control cases, the maintenance begins after the migration has finished.
func TestMigrationTargetShutsDownInMaintenance(t *testing.T) {
	plain := variant{text: `cluster fencing=device
resource name=vm prefer=node1 kind=vm migrate_to=15s
move resource=vm to=node2
unmanage node=node2 for=2m on=migrate_to after=5s
shutdown node=node2 for=3m after=30s`}
	remote := variant{text: strings.ReplaceAll(plain.replacing("resource name", "remote\nresource name").text, "node2", "far")}
	const failure = "fail-action resource=vm action=migrate_to\nmove"
	for name, v := range map[string]variant{
		"power switch":             plain,
		"watchdog":                 plain.replacing("device", "watchdog"),
		"failed migration":         plain.replacing("move", failure),
		"lost source":              plain.replacing("after=30s", "after=30s\npower-off node=node1 for=20s after=10s"),
		"refresh":                  plain.replacing("after=30s", "after=30s\nrefresh resource=vm node=node1 after=10s"),
		"remote":                   remote,
		"remote, quick return":     remote.replacing("for=3m", "for=70s"),
		"remote, failed migration": remote.replacing("move", failure).replacing("for=3m", "for=70s"),
		"remote, lost source":      remote.replacing("after=30s", "after=30s\npower-off node=node1 for=20s after=10s"),
	} {
		t.Run(name, func(t *testing.T) {
			keepsGuarantees(t, v.replacing("on=migrate_to after=5s", "on=migrate_to after=25s"), v, func(trace string) string {
				if strings.Contains(v.text, "for=70s") && strings.Contains(trace, "it was fenced") {
					return "the target was fenced although it returned before the maintenance ended"
				}
				return ""
			})
		})
	}
}

// This test checks that a VM does not start a second time after its migration target, a remote node, has shut
// down. The VM becomes unmanaged during the migration, so migrate_from never runs. An administrator then stops the
// daemon on the remote node, and the VM keeps running there. When the VM is managed again, the cluster must not
// start the VM on the source node. In the control case, the VM becomes unmanaged after the migration has finished.
func TestUnmanagedVMIsNotDuplicatedAfterTargetShutdown(t *testing.T) {
	const (
		begin = `cluster nodes=3
remote
resource name=vm prefer=node1 kind=vm migrate_to=15s
move resource=vm to=far
`
		unmanage = "unmanage resource=vm for=2m on=migrate_to after=5s\n"
		shutdown = "shutdown node=far for=3m after=15s"
	)
	v := variant{text: begin + unmanage + shutdown}
	keepsGuarantees(t, variant{text: begin + "unmanage resource=vm for=2m on=migrate_to after=25s\n" + shutdown}, v, nil)
}

// cloneTargetLeaves returns a scenario in which a clone instance migrates from the given source node to node4.
// After migrate_to has begun, the scenario waits for the given delay and puts node4 into maintenance. The cluster
// stack on node4 is then stopped.
func cloneTargetLeaves(kind, source, delay, last string) variant {
	return variant{text: `cluster nodes=5
resource name=vm migrate_to=15s allow-migrate=true ` + kind + `
standby node=node1
standby node=node5
standby node=` + source + ` for=70s
unmanage node=node4 for=2m on=migrate_to after=` + delay + `
shutdown node=node4 for=3m after=30s
` + last}
}

// This test checks that the cluster remembers which clone instance has migrated, even after
// the source node has lost its record of the migration. An instance migrates from node3 to
// node4, and node4 shuts down while it is in maintenance. A refresh or a power loss then
// removes node3's record. The cluster must keep that specific instance from starting on
// another node, and not simply the clone's first instance. In the control cases, the
// maintenance begins after the migration has finished.
func TestMigratedCloneInstanceDoesNotStartTwiceIfSourceLosesItsHistory(t *testing.T) {
	for kind, args := range map[string]string{"unique": "kind=unique", "anonymous": "kind=clone max=2"} {
		for name, last := range map[string]string{
			"refresh":     "refresh resource=vm node=node3 after=10s",
			"lost source": "power-off node=node3 for=20s after=10s",
		} {
			t.Run(kind+", "+name, func(t *testing.T) {
				keepsGuarantees(t, cloneTargetLeaves(args, "node3", "25s", last), cloneTargetLeaves(args, "node3", "5s", last), nil)
			})
		}
	}
}

// This test checks that an anonymous clone does not exceed clone-max. An instance migrates, and the target node
// shuts down its cluster stack while it is in maintenance. The instance keeps running on the target node, so the
// cluster must not start a replacement.
func TestCloneMaxHoldsAfterMigrationTargetShutsDown(t *testing.T) {
	const kind = "kind=clone max=2"
	keepsGuarantees(t, cloneTargetLeaves(kind, "node2", "25s", ""), cloneTargetLeaves(kind, "node2", "5s", ""), nil)
}
