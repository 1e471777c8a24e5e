// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// runningVM describes a resource that may migrate, runs on n1 and has been probed on n2.
const runningVM = `node n2
primitive vm meta.allow-migrate=true
ran n1 vm start
ran n2 vm monitor rc=7
`

// After a failed migration, the resource must stop on the source before it stops on the target. A hypervisor can
// finish a migration after the agent has given up. If the stop on the target ran first, the resource could still
// arrive there, and the cluster would then start a second copy.
func TestSourceOfFailedMigrationStopsBeforeTarget(t *testing.T) {
	const ends = " migrate_source=n1 migrate_target=n2"
	for name, history := range map[string]string{
		"migrate_to":   "ran n1 vm migrate_to rc=1" + ends,
		"migrate_from": "ran n1 vm migrate_to" + ends + "\nran n2 vm migrate_from rc=1" + ends,
	} {
		t.Run(name, func(t *testing.T) {
			requireOrder(t, graphFor(t, "node n1\n"+runningVM+history), "stop vm on n1", "stop vm on n2")
		})
	}
}
