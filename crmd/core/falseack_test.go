// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/wire"
)

// This test checks that the DC does not treat a canceled stop as successful. The node acknowledges the canceled stop
// as if it had succeeded, but only a record in the CIB proves that.
// The DC must not run the actions that are ordered after the stop.
func TestAcknowledgedStopWithoutARecordDoesNotCountAsSuccessful(t *testing.T) {
	parallel(t)
	const monitor = `<op id="r1m"`
	config := strings.Replace(fencedConfig(), monitor, `<op id="r1s" name="stop" interval="0" start-delay="5s"/>`+monitor, 1)
	c := newCluster(t, 2, 3, preferNode(config, "node1", "r0", "r1")).bootAndSettle()
	holder, acknowledged := c.nodes[0], false
	c.dropMessage = func(from, _ *simNode, m *wire.Message) bool {
		if from == holder && m.Ack != nil && m.Ack.Why == "the operation was canceled" {
			m.Ack.OK, m.Ack.Why, acknowledged = true, "", true
		}
		return false
	}

	// The stop of r1 is still in the executor's queue when the refresh cancels it.
	c.modify("constraints", `<rsc_order id="r0-then-r1" first="r0" then="r1"/>`+
		`<rsc_location id="ban" rsc="r0" node="node1" score="-INFINITY"/>`+
		`<rsc_location id="l0" rsc="r0" node="node2" score="1000"/>`)
	c.runFor(time.Second)
	holder.lrm.cancel("r1", "stop", 0)
	c.startRefresh("r1")

	c.waitFor("r0 to stop", time.Minute, func() bool { return !holder.lrm.active["r0"] })
	if !acknowledged {
		c.fatalf("no operation was canceled")
	}
	if holder.lrm.active["r1"] {
		c.fatalf("r0 was stopped while r1, which needs it, was running")
	}
	c.wantR0On("node2")
}
