// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

const slowClock = "step-clock node=node2 by=-30s\n"

// In migrationAcrossDCs, the DC changes during a migration to node2, whose clock is behind. The migration succeeds. The
// resource later migrates to node3, and node2 shuts down without resources.
const migrationAcrossDCs = `cluster nodes=3
resource name=vm kind=vm
move resource=vm to=node1
` + slowClock + `move resource=vm to=node2
kill node=dc daemon=crmd on=migrate_to
move resource=vm to=node3
shutdown node=node2
`

// A later DC stops the resource on the first source. The old migration must not look unfinished after that stop.
func TestFormerMigrationTargetWithSlowClockIsNotFencedAfterStopOnSource(t *testing.T) {
	v := variant{text: migrationAcrossDCs + "shutdown node=node3 for=10s"}
	keepsGuarantees(t, v.without(slowClock), v, nil)
}

// A refresh erases the source's record of the old migration, which must not count as interrupted.
func TestFormerMigrationTargetWithSlowClockIsNotFencedAfterRefresh(t *testing.T) {
	v := variant{text: migrationAcrossDCs + "refresh"}
	keepsGuarantees(t, v.without(slowClock), v, nil)
}

// A migration from another source replaces the target's record of the old migration, which must still count as finished.
func TestFormerMigrationTargetWithSlowClockIsNotFencedAfterSecondMigration(t *testing.T) {
	const slowerClock = "step-clock node=node2 by=-300s\n"
	again := strings.NewReplacer(slowClock, slowerClock, "shutdown", "move resource=vm to=node2\nmove resource=vm to=node3\nshutdown")
	v := variant{text: again.Replace(migrationAcrossDCs) + "refresh"}
	keepsGuarantees(t, v.without(slowerClock), v, nil)
}
