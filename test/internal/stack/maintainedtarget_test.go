// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// The target of a live migration is put into maintenance while migrate_to runs, so migrate_from never runs. Its stack
// is then stopped, which leaves the machine running there. The machine must not be started on another node. In the
// controls, the maintenance begins after the migration.
func TestMachineIsNotRestartedAfterTargetLeavesInMaintenance(t *testing.T) {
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

// A machine becomes unmanaged while it migrates to a remote node, so migrate_from never runs. The remote daemon is then
// stopped, which leaves the machine running there. Once it is managed again, the machine must not start on its source.
// In the controls, it becomes unmanaged after the migration.
func TestUnmanagedMachineIsNotRestartedAfterRemoteTargetIsDrained(t *testing.T) {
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

// cloneTargetLeaves returns a scenario in which a clone instance migrates from the source to node4. That node is put into
// maintenance after the given delay, and its stack is then stopped.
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

// The source loses its record of the migration. The instance that has migrated must be held, not the clone's first one.
// In the controls, the maintenance begins after the migration.
func TestMigratedCloneInstanceIsHeldAfterSourceLosesItsRecord(t *testing.T) {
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

// An anonymous clone must not exceed clone-max while an instance runs on a target that has left in maintenance.
func TestAnonymousInstanceIsHeldAfterTargetLeavesInMaintenance(t *testing.T) {
	const kind = "kind=clone max=2"
	keepsGuarantees(t, cloneTargetLeaves(kind, "node2", "25s", ""), cloneTargetLeaves(kind, "node2", "5s", ""), nil)
}
