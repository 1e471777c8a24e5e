// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
)

// This test checks that a poison pill is not treated as fencing if the order never reached its target. The DC is cut off
// just as it orders the pill, so its ring still lists the target. The target has quorum and cannot read the disks, and
// therefore keeps running. In the control, the DC has noticed the split before it gets the request.
func TestPillIsNotTrustedIfOrderWasLostInSplit(t *testing.T) {
	for name, wait := range map[string]time.Duration{"control": 2 * time.Second, "order during the split": 0} {
		t.Run(name, func(t *testing.T) {
			c := withSBD(t, withOption(fencedConfig(), "no-quorum-policy", "freeze"), "lrmd")
			dc := c.dc()
			target := c.nodes[(dc.i+1)%3]
			c.modify("constraints", `<rsc_location id="runner" rsc="fence" node="`+dc.name+`" score="INFINITY"/>`)
			c.runFor(5 * time.Second)
			c.withoutDisks, c.fenceAnswerDelay = target.name, 10*time.Second
			c.fenceOK = func(string) bool { return false }
			c.split(map[int]int{dc.i: 1})
			// A real ring returns no echo between a split and the next membership change, which takes a second here.
			reformsAt := c.now + time.Second
			c.dropMessage = func(_, _ *simNode, m *wire.Message) bool { return m.Ask != nil && m.Ask.To == 0 && c.now < reformsAt }
			c.runFor(wait)
			c.causeLoggedAt[target.name] = c.now
			dc.handleEvent(step.Fence{Token: 4242, Node: target.name, Action: "reboot"})
			for range 30 {
				if c.runFor(time.Second); c.now-target.sbd.sound > 3*time.Second {
					c.fatalf("setup: %s would have reset itself", target.name)
				}
			}
			if err, answered := dc.replies[4242]; answered && err == nil {
				t.Errorf("%s reports that %s was fenced, but that node keeps running with quorum", dc.name, target.name)
			}
		})
	}
}
