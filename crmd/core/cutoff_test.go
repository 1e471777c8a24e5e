// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/internal/nodes"
)

func TestStorageFencingStateSurvivesControllerRestarts(t *testing.T) {
	parallel(t)
	for _, wholeStack := range variants(t, []bool{false, true}) {
		for _, pause := range variants(t, []time.Duration{5 * time.Second, 0}) {
			t.Run(fmt.Sprint(wholeStack, pause), func(t *testing.T) {
				c := newCluster(t, 1, 3, fabricConfig("fence")).bootAndSettle()
				n := c.nodes[c.runningOn("r0")[4]-'1']
				c.killCRM(n.i, time.Hour)
				c.waitFor("r0 elsewhere", time.Minute, func() bool { return c.fenced[n.name] > 0 && c.isIdle() && c.allRunning() })
				for _, other := range c.nodes {
					c.killCRM(other.i, 100*time.Millisecond)
					c.runFor(pause)
				}
				c.runFor(time.Minute)
				if wholeStack {
					n.lrm.restartCleanly()
				}
				n.startCRM()
				c.runFor(time.Minute)
				c.awaitRecovery(time.Minute)
				if n.up && document.Get(c.dc().core.view.NodeState(n.core.view.UUID()), nodes.CutOffAttr) != "false" {
					c.fatalf("the CIB does not record the unfencing of %s", n.name)
				}
			})
		}
	}
}
