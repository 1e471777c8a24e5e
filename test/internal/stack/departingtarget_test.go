// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks that the cluster does not start a second copy of a resource whose migration to a remote node
// completes late. During the migration, an administrator refreshes the resource and then shuts the remote node
// down. The migrate_to action times out, but the agent keeps running and later completes the migration. The
// control cases omit the refresh.
func TestMigrationThatCompletesAfterItsTimeoutDoesNotDuplicateResource(t *testing.T) {
	const refresh = "\nrefresh resource=vm after=1s"
	for name, lasts := range map[string]string{"the source stops the resource": "10s", "the source is fenced": "20s"} {
		t.Run(name, func(t *testing.T) {
			v := variant{text: `cluster nodes=3
remote
resource name=vm kind=vm prefer=node2 migrate_to=5s
fail-action resource=vm action=migrate_to how=unkillable for=` + lasts + `
move resource=vm to=far
write on=migrate_to after=1s` + refresh + `
shutdown node=far for=3m after=1s`}
			keepsGuarantees(t, v.without(refresh), v, nil)
		})
	}
}

// This test checks that the target of a live migration is not fenced after it has shut down cleanly. The migration
// succeeds, but the stop on the source node hangs and times out. Meanwhile, an administrator shuts the target down
// and refreshes the resource. The target has stopped the resource, so only the source may be fenced. The control
// cases omit the refresh.
func TestFailedStopOnSourceDoesNotFenceTarget(t *testing.T) {
	const cluster = `cluster nodes=5 fence-time=2s
resource name=vm kind=vm prefer=node2 migrate_to=5s stop=5s
fail-action resource=vm action=stop how=timeout
`
	const refresh = "\nrefresh resource=vm after=1s"
	for name, steps := range map[string]string{
		"refresh after the shutdown":  "move resource=vm to=node3\nshutdown node=node3 for=3m on=stop after=1s" + refresh,
		"refresh before the shutdown": "move resource=vm to=node3\nwrite on=stop after=1s" + refresh + "\nshutdown node=node3 for=3m after=1s",
		"the target is the DC":        "move resource=vm to=node1\nshutdown node=node1 for=3m on=stop after=1s" + refresh,
	} {
		t.Run(name, func(t *testing.T) {
			v := variant{text: cluster + steps}
			keepsGuarantees(t, v.without(refresh), v, func(trace string) string {
				if strings.Contains(trace, "may have migrated there") {
					return "the target is fenced after its clean shutdown"
				}
				return ""
			})
		})
	}
}
