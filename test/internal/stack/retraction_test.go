// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// Node2 stops its stack in maintenance mode while it has no DC and the ring is waiting for a lost node. It cannot
// retract its watchdog record until the new ring has formed.
func TestLeavingNodeWaitsForNewRingToRetractItsWatchdogRecord(t *testing.T) {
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
