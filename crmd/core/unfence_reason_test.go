// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// The fencing history shows the reason why an unfencing is postponed. This test checks that the reason reappears
// after an administrator has cleared the history.
func TestReasonForPostponedUnfencingReappearsAfterHistoryCleanup(t *testing.T) {
	parallel(t)
	c := diskCluster(t, 2, "ignore")
	n := c.nodes[0]
	c.crash(1)
	c.runFor(10 * time.Second)
	n.restartWithoutStatus()
	c.runFor(20 * time.Minute)
	n.wantRefusal("node2 is absent")
	n.handleEvent(step.ClearFencing{Token: 7777, Node: "*"})
	c.runFor(5 * time.Second)
	n.wantRefusal("node2 is absent")
}
