// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

const slowClock = "step-clock node=node2 by=-30s\n"

// migrationAcrossDCs is a scenario in which the DC changes while a VM migrates from node1 to node2. The clock of
// node2 is 30 s behind. The migration succeeds. The VM later migrates on to node3, and node2 shuts down without
// any resources.
const migrationAcrossDCs = `cluster nodes=3
resource name=vm kind=vm
move resource=vm to=node1
` + slowClock + `move resource=vm to=node2
kill node=dc daemon=crmd on=migrate_to
move resource=vm to=node3
shutdown node=node2
`

// This test checks that node2, whose clock is behind, is not fenced because of its old migration from node1. After
// the steps of migrationAcrossDCs, a later DC stops the VM on node1. That stop must not make the old migration
// look unfinished.
func TestSlowClockDoesNotReviveFinishedMigration(t *testing.T) {
	v := variant{text: migrationAcrossDCs + "shutdown node=node3 for=10s"}
	keepsGuarantees(t, v.without(slowClock), v, nil)
}

// This test checks that node2, whose clock is behind, is not fenced because of its old migration from node1. After
// the steps of migrationAcrossDCs, a refresh erases node1's record of that migration. The cluster must not
// conclude that the migration was interrupted.
func TestSlowClockCausesNoFencingAfterMigrationAndRefresh(t *testing.T) {
	v := variant{text: migrationAcrossDCs + "refresh"}
	keepsGuarantees(t, v.without(slowClock), v, nil)
}

// This test checks that node2, whose clock is behind, is not fenced because of its old migration from node1. A
// second migration to node2, this time from node3, replaces node2's record of the old migration. The cluster must
// still treat the old migration as finished.
func TestSlowClockCausesNoFencingAfterSecondMigration(t *testing.T) {
	const slowerClock = "step-clock node=node2 by=-300s\n"
	again := strings.NewReplacer(slowClock, slowerClock, "shutdown", "move resource=vm to=node2\nmove resource=vm to=node3\nshutdown")
	v := variant{text: again.Replace(migrationAcrossDCs) + "refresh"}
	keepsGuarantees(t, v.without(slowerClock), v, nil)
}
