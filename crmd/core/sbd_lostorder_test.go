// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
)

// This test checks that an SBD fencing does not count as successful if the target never saw
// the DC's command to send the poison pill. The target cannot read the SBD disks, so it does
// not see the pill either.
//
// The DC is isolated just as it sends the command, and still believes that the target is in
// its ring. The target has quorum, and therefore keeps running. In the subtest "control", the
// DC has noticed the split before it receives the fencing request.
func TestSBDFencingFailsIfTheTargetNeverSawTheFencingCommand(t *testing.T) {
	parallel(t)
	for name, wait := range namedVariants(t, map[string]time.Duration{"control": 2 * time.Second, "order during the split": 0}) {
		t.Run(name, func(t *testing.T) {
			c := withSBD(t, withOption(fencedConfig(), "no-quorum-policy", "freeze"), "lrmd")
			dc := c.dc()
			target := c.nodes[(dc.i+1)%3]
			c.modify("constraints", `<rsc_location id="runner" rsc="fence" node="`+dc.name+`" score="INFINITY"/>`)
			c.runFor(5 * time.Second)
			c.withoutDisks, c.fenceAnswerDelay = target.name, 10*time.Second
			c.fenceOK = func(string) bool { return false }
			c.split(map[int]int{dc.i: 1})
			// Drop the echo requests that nodes send to themselves through the ring. After a
			// split, a real ring does not deliver them until a new ring has formed, which
			// takes one second here.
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
