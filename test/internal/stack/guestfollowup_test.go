// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// A guest with a partly unmanaged group fails, and its container stays stopped. An unrelated write makes the DC plan
// again while the container stops. That stop fences the guest and erases its history, so the DC must plan once more.
// The last step changes nothing, and only keeps the simulation running.
func TestReplanAfterFencingOfGuestRecoversGroup(t *testing.T) {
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
