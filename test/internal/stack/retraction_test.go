// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks that a stalled ring does not make the watchdog reset a node that is shutting down. Node2 shuts
// down in maintenance mode, so it has to tell the cluster that it will disarm its watchdog. At first, node2 cannot
// send that message, because node2 has no DC and the loss of node5 has stalled the ring. Node2 must wait until a
// new ring has formed, and must not be reset in the meantime.
func TestShutdownDuringRingStallCausesNoWatchdogReset(t *testing.T) {
	for _, token := range []string{"1s", "20s"} {
		trace, failure := variant{text: "cluster nodes=5 fencing=watchdog token=" + token + `
resource name=db prefer=node2
maintenance for=5m
power-off node=node5 for=2m after=10s
kill node=node2 daemon=crmd after=1s
shutdown node=node2 for=1m after=1s`}.play(t, 0)
		if failure != nil {
			t.Fatalf("token %s: %v", token, failure)
		}
		if strings.Contains(trace, "node2 goes down") {
			t.Errorf("token %s: node2 was reset", token)
		}
	}
}
