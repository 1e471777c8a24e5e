// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"fmt"
	"testing"
)

// runningVM describes a resource that may migrate, runs on n1 and has been probed on n2.
const runningVM = `node n2
primitive vm meta.allow-migrate=true
ran n1 vm start
ran n2 vm monitor rc=7
`

// This test checks that, after a failed migration, the resource stops on the source before it stops on the target.
// A hypervisor can finish a migration after the agent has given up. If the stop on the target ran first, the
// resource could still arrive there, and the cluster would then start a second copy.
func TestFailedMigrationIsStoppedOnSourceBeforeTarget(t *testing.T) {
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

// This test checks that the resource is stopped on the target (n2) of an unfinished migration. The source (n1) has
// already stopped the resource. The history of n2 also contains a migrate_from and a stop, but these entries
// belong to an earlier migration between the same nodes and must not count.
func TestResourceIsStoppedOnMigrationTargetDespiteOldHistory(t *testing.T) {
	const history = `option dc-version=2.1.5-quorate
node n1
node n2
primitive vm meta.allow-migrate=true
ran n2 vm migrate_from migrate_source=n1 migrate_target=n2 last-rc-change=100 transition-key=1:1:0:%[1]s
ran n2 vm stop id=vm_last_0 last-rc-change=200 transition-key=1:2:0:%[1]s
ran n1 vm migrate_to rc=%[3]d migrate_source=n1 migrate_target=n2 op-sequence=2 last-rc-change=300 transition-key=1:3:0:%[2]s
ran n1 vm stop id=vm_last_0 last-rc-change=400 transition-key=1:4:0:%[2]s
`
	const firstDC, secondDC = "11111111-2222-3333-4444-555555555555", "66666666-2222-3333-4444-555555555555"
	for name, text := range map[string]string{
		"failed":                     fmt.Sprintf(history, firstDC, firstDC, 1),
		"failed under another DC":    fmt.Sprintf(history, firstDC, secondDC, 1),
		"abandoned":                  fmt.Sprintf(history, firstDC, firstDC, 0),
		"abandoned under another DC": fmt.Sprintf(history, firstDC, secondDC, 0),
	} {
		t.Run(name, func(t *testing.T) {
			steps := runnableSteps(graphFor(t, text+"location ban vm n2 -INFINITY"))
			if !hasStep(steps, "stop vm on n2") {
				t.Errorf("want a stop on n2, got %q", steps)
			}
		})
	}
}
