// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
)

// This test checks that a successful fencing stays valid if a second request for the same node fails. The second
// request is made in the short time before the ring notices that the fenced machine is off.
func TestSuccessfulFencingStaysValidAfterLaterFailure(t *testing.T) {
	parallel(t)
	for _, name := range []string{"confirmation", "power-off"} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 2, 3, fencedConfig()).bootAndSettle()
			dc := c.dc()
			n := c.nodes[(dc.i+1)%3]
			dc.handleEvent(step.Fence{Token: 7777, Node: n.name, Action: "reboot"})
			c.waitFor("the device", time.Minute, func() bool {
				events := dc.core.FenceHistory(n.name)
				return len(events) > 0 && events[0].State == fencing.StateSuccess
			})
			if name == "confirmation" {
				dc.handleEvent(step.ConfirmFenced{Token: 7778, Node: n.name})
			} else {
				c.deadDevice = "fence"
				dc.handleEvent(step.Fence{Token: 7778, Node: n.name, Action: "off", Timeout: 100 * time.Millisecond})
			}
			c.waitFor("the failure", 5*time.Second, func() bool { return dc.replies[7778] != nil })
			c.deadDevice = ""
			c.runFor(time.Minute)
			if c.fenced[n.name] != 1 {
				c.fatalf("%s was fenced %d times, want once", n.name, c.fenced[n.name])
			}
		})
	}
}
