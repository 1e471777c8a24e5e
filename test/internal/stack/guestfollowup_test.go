// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// This test checks that a group is recovered after the guest node that ran the group has been fenced. One member of the
// group is unmanaged. The guest's container resource fails, and on-fail=stop keeps the container from being restarted.
// While the container is stopping, an unrelated CIB write makes the DC run the scheduler. The completed stop then
// counts as the fencing of the guest, and erases the guest's operation history. The DC must run the scheduler once more
// after the history has been erased.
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
