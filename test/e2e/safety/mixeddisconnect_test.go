// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// The tests in this file cover the time during which the connection to node4 is stopped while a service keeps running
// there. Node1 is the DC, and node2 holds the connection at first.

const (
	// stickyServiceInGuest starts the service "a" in the guest node4. The service prefers node1, and stays in the guest
	// only because of its stickiness.
	stickyServiceInGuest = "load primitive vm" + guestOfNode4Agent + " allow-migrate=true" +
		" | location c2 vm 100: node2 | location c3 vm 50: node3" +
		" | primitive a AGENT meta resource-stickiness=1000 | location l a 100: node4;" +
		"runs a-node4; load location l a 100: node1;"
	// migrateGuestAndReplan empties node2, and changes an unrelated attribute while the guest migrates.
	migrateGuestAndReplan = "touch slow-migrate_to-vm; crm node standby node2 &; pause 2 &;" +
		"crm_attribute -N node1 -n unrelated -v 1 &; pause 6;"
	// upgradeGuestInMaintenance restarts the guest's remote daemon with this build during maintenance mode.
	upgradeGuestInMaintenance = "crm_attribute -n maintenance-mode -v true; new 4;" +
		"crm_attribute -n maintenance-mode -D; pause 2;"
	disableFencing = "load property stonith-enabled=false;"
)

// This test checks that a service in a guest does not start elsewhere if the scheduler runs during the guest's live
// migration. Fencing is disabled, and nothing fails.
func TestServiceInMigratingGuestRunsOnceWithoutFencing(t *testing.T) {
	t.Parallel()
	const steps = stickyServiceInGuest + migrateGuestAndReplan + "never start a node1"
	t.Run("control with fencing", func(t *testing.T) { runReleaseSteps(t, "nnnn", steps) })
	t.Run("this build", func(t *testing.T) { runReleaseSteps(t, "nnnn", disableFencing+steps) })
	t.Run("older source", func(t *testing.T) { runReleaseSteps(t, "nono", disableFencing+steps) })
}

// This test checks that a service in a guest does not start elsewhere after the guest's remote daemon has been upgraded
// in maintenance mode. Fencing is disabled, and nothing fails.
func TestServiceInUpgradedGuestRunsOnceWithoutFencing(t *testing.T) {
	t.Parallel()
	const steps = disableFencing + stickyServiceInGuest + upgradeGuestInMaintenance + "never start a node1"
	t.Run("upgraded holder", func(t *testing.T) { runReleaseSteps(t, "nnno", steps) })
	t.Run("older holder", func(t *testing.T) { runReleaseSteps(t, "nono", steps) })
}
