// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// expectNoActionsAfterReplanning triggers three scheduler runs by changing an unrelated option, and checks that
// those runs cause no actions.
func expectNoActionsAfterReplanning(t *testing.T, w *orderWatch) {
	t.Helper()
	w.c.runFor(time.Minute)
	w.c.log = nil
	for i := range 3 {
		w.c.tracef("EVENT change of batch-limit")
		w.c.setClusterOption("batch-limit", fmt.Sprint(30+i))
		w.c.runFor(20 * time.Second)
	}
	if story := w.story(); strings.Contains(story, "AGENT") {
		t.Errorf("healthy resources are disturbed by each plan\n%.1500s", story)
	}
}

// This test checks that the instances of a globally unique clone do not keep moving between nodes. The clone has
// no stickiness, and prefers one node with a score of INFINITY, as it would after "crm resource move".
func TestUniqueCloneStabilizesAfterMove(t *testing.T) {
	parallel(t)
	withControl(t, "move", func(t *testing.T, move bool) {
		l := layout{
			resources:   cloneXML("ips", plainXML("clip"), "globally-unique=true", "clone-max=4", "clone-node-max=2") + plainXML("app"),
			constraints: stackedXML("ips", "app") + homeXML("ips", "node1") + homeXML("app", "node1"),
		}
		c := newCluster(t, 1, 3, strings.Replace(l.config(), `value="100"`, `value="0"`, 1))
		w := watchLayout(c, l)
		if move {
			c.modify("constraints", `<rsc_location id="cli-prefer-ips" rsc="ips" node="node3" score="INFINITY"/>`)
		}
		expectNoActionsAfterReplanning(t, w)
	})
}

// This test checks that the scheduler does not needlessly demote a clone instance when the clone's stop is blocked. An
// asymmetrical order constraint allows the clone to stop only after the resource "spare" has started, and "spare" is
// disabled. However, the clone has no reason to stop, so its promoted instance must stay promoted.
func TestPromotedInstanceIsNotDemotedBecauseItsStopIsBlocked(t *testing.T) {
	parallel(t)
	withControl(t, "disabled", func(t *testing.T, disabled bool) {
		l := layout{
			resources:   plainXML("spare") + cloneXML("ms", statefulXML("cldb"), "promotable=true"),
			constraints: `<rsc_order id="order" first="spare" first-action="start" then="ms" then-action="stop" symmetrical="false"/>`,
		}
		c := newCluster(t, 1, 3, l.config())
		w := watchLayout(c, l)
		if disabled {
			c.modifyElement(plainXML("spare", "target-role=Stopped"))
		}
		expectNoActionsAfterReplanning(t, w)
	})
}
