// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

func TestSelfFencingIsCanceledWhenQuorumReturns(t *testing.T) {
	parallel(t)
	c := newCluster(t, 1, 3, withOption(fencedConfig(), "no-quorum-policy", "suicide")).bootAndSettle()
	survivor := c.dc()
	c.deadDevice = "fence"
	c.crash((survivor.i + 1) % 3)
	c.crash((survivor.i + 2) % 3)
	c.waitFor("the device", time.Minute, func() bool { return len(c.fenceRuns) > 0 })
	c.deadDevice = ""
	for i := range c.nodes {
		c.powerOn(i)
	}
	c.runFor(3 * time.Minute)
	c.awaitRecovery(time.Minute)
	c.wantFencings(survivor.name, 0)
	c.checkNoPendingFencing()
}
