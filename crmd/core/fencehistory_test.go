// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
)

// This test checks that a member does not mark a fencing operation as abandoned merely because the operation is
// missing from the DC's fencing history. The DC announces a new operation. Immediately afterward, the DC sends its
// history, which does not list the operation yet. The member must still list the operation as pending.
func TestNewFencingStaysPendingAfterHistorySync(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 1, fencedConfig())
	dc := c.dc()
	member, target := c.nodes[(dc.i+1)%3], c.nodes[(dc.i+2)%3]
	c.configure("resources", deviceParameter("pcmk_delay_base", "30s"))
	c.dropMessage = func(_, to *simNode, m *wire.Message) bool {
		if to == dc && m.FenceEvent != nil {
			c.dropMessage = func(_, _ *simNode, _ *wire.Message) bool { return false }
			dc.delayRingInput(10 * time.Millisecond)
			c.adoptCIB(dc, dc)
		}
		return false
	}
	member.handleEvent(step.Fence{Token: 7777, Node: target.name, Action: "reboot"})
	c.runFor(5 * time.Second)
	if history := member.core.view.Fences.History(target.name); len(history) != 1 || history[0].Abandoned {
		c.fatalf("the operation is not pending: %+v", history)
	}
}
