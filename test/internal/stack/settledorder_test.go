// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// A live migration has ended, and an administrator erases the resource's history. The target of that migration stops
// its resources and shuts down cleanly. A slow start keeps the DC busy throughout, so the controllers still remember the
// order for the migration. No node may be fenced when the DC changes or another node joins. Each control omits the
// command that erases the history.
func TestFormerMigrationTargetIsNotFencedAfterCleanShutdown(t *testing.T) {
	const busyCluster = `cluster nodes=5
resource name=vm kind=vm prefer=node2
resource name=slow start=60s prefer=node2
disable resource=slow for=5s
move resource=vm to=node3 on=start after=1s
refresh resource=vm after=10s
shutdown node=node3 after=5s for=10m
`
	for _, tc := range []struct{ name, text, erasure string }{
		{"the DC shuts down", busyCluster + "shutdown node=node1 after=5s for=10m", "refresh resource=vm after=10s\n"},
		{"a node joins", busyCluster + "add-node after=5s", "refresh resource=vm after=10s\n"},
		{"the target is the DC", `cluster nodes=3
resource name=vm kind=vm prefer=node2
resource name=slow start=30s prefer=node1
move resource=vm to=node1
shutdown node=node1 on=migrate_from for=10m
refresh resource=vm after=5s`, "\nrefresh resource=vm after=5s"},
		{"the migration has failed", `cluster nodes=3
resource name=vm kind=vm prefer=node2 start=20s
fail-action resource=vm action=migrate_to how=error
move resource=vm to=node1
shutdown node=node1 on=start after=1s for=10m
cleanup resource=vm after=5s`, "\ncleanup resource=vm after=5s"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			v := variant{text: tc.text}
			keepsGuarantees(t, v.without(tc.erasure), v, func(trace string) string {
				if strings.Contains(trace, "the fence agent starts") {
					return "a node is fenced after its clean shutdown"
				}
				return ""
			})
		})
	}
}

// An administrator refreshes a resource during migrate_to, and shuts the target down. The target must not be fenced,
// however the migration ends.
func TestTargetShutsDownAfterRefreshDuringMigration(t *testing.T) {
	const refresh = "\nrefresh resource=vm after=10ms"
	for _, options := range []string{"pull=yes", "pull=yes stop=5s", "stop=5s"} {
		for _, fault := range []string{"write", "fail-action resource=vm action=migrate_to how=error"} {
			t.Run(options+" "+fault, func(t *testing.T) {
				v := variant{text: `cluster nodes=5
resource name=vm kind=vm prefer=node2 migrate_to=5s migrate_from=3s ` + options + "\n" + fault + `
move resource=vm to=node3
write on=migrate_to after=1s` + refresh + `
shutdown node=node3 after=10ms for=5m`}
				keepsGuarantees(t, v.without(refresh), v, func(trace string) string {
					if strings.Contains(trace, "the fence agent starts") {
						return "a node is fenced after its clean shutdown"
					}
					return ""
				})
			})
		}
	}
}
