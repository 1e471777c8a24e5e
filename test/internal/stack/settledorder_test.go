// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks that the target node of a finished migration is not fenced after it has shut down cleanly.
// After a live migration, an administrator erases the resource's operation history. The target node then stops its
// resources and shuts down. During all of this, the DC is busy with the slow start of a resource, so the
// controllers still remember that the migrate_to action was sent. The cluster must not fence any node when the DC
// changes or when another node joins. Each control case omits the command that erases the history.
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

// This test checks that the target of a migration can shut down without being fenced. During migrate_to, an
// administrator refreshes the resource and then shuts the target node down. The target must not be fenced,
// regardless of whether the migration succeeds or fails.
func TestMigrationTargetShutsDownCleanlyAfterRefresh(t *testing.T) {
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
