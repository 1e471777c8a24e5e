// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// The target of a live migration is put into maintenance while migrate_to runs, so migrate_from never does. Its stack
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
