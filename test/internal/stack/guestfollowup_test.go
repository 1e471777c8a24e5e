// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// This test checks that the DC runs the scheduler again after it has fenced a guest node, so that a group from
// that guest is recovered. One member of the group is unmanaged. The guest's container fails, and stays stopped
// because of on-fail=stop. While the container is stopping, an unrelated CIB write makes the DC run the scheduler.
// Stopping the container fences the guest and erases the guest's operation history, so the DC must run the
// scheduler once more.
//
// The last step of the scenario changes nothing, and only keeps the simulation running.
func TestGroupIsRecoveredAfterGuestIsFenced(t *testing.T) {
	const failure = `cluster
resource name=box guest=guest prefer=node2 stop=15s on-fail=stop
resource name=disk group=g prefer=guest
resource name=db group=g
resource name=app group=g
write
crash-service resource=box after=10s
`
	const wait = "step-clock by=0s after=5m"
	t.Run("control without a write during the stop", outage{service: "db", watch: unmanageApp, text: failure + wait}.mustEnd)
	outage{service: "db", watch: unmanageApp, text: failure + "write on=stop after=3s\n" + wait}.mustEndByItself(t)
}
