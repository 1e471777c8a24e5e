// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// expectNoActionsAfterReplanning changes an unrelated option three times, and checks that the new plans do nothing.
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

// A unique clone without stickiness prefers one node with a score of INFINITY, as after "crm resource move". Its instances must settle.
func TestUniqueInstancesSettleAfterAMove(t *testing.T) {
	withControl(t, "move", func(t *testing.T, move bool) {
		l := layout{basicLayout: basicLayout{
			resources:   cloneXML("ips", plainXML("clip"), "globally-unique=true", "clone-max=4", "clone-node-max=2") + plainXML("app"),
			constraints: stackedXML("ips", "app") + homeXML("ips", "node1") + homeXML("app", "node1"),
		}}
		c := newCluster(t, 1, 3, strings.Replace(l.config(), `value="100"`, `value="0"`, 1))
		w := watchLayout(c, l)
		if move {
			c.modify("constraints", `<rsc_location id="cli-prefer-ips" rsc="ips" node="node3" score="INFINITY"/>`)
		}
		expectNoActionsAfterReplanning(t, w)
	})
}

// An asymmetrical order puts the stop of a promotable clone after the start of a disabled resource. Nothing asks the clone to
// stop, so its promoted instance must be left alone.
func TestBlockedStopDoesNotDemoteInEachPlan(t *testing.T) {
	withControl(t, "disabled", func(t *testing.T, disabled bool) {
		l := layout{basicLayout: basicLayout{
			resources:   plainXML("spare") + cloneXML("ms", statefulXML("cldb"), "promotable=true"),
			constraints: `<rsc_order id="order" first="spare" first-action="start" then="ms" then-action="stop" symmetrical="false"/>`,
		}}
		c := newCluster(t, 1, 3, l.config())
		w := watchLayout(c, l)
		if disabled {
			c.modifyElement(plainXML("spare", "target-role=Stopped"))
		}
		expectNoActionsAfterReplanning(t, w)
	})
}
