// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// This test checks that a client's request for watchdog or SBD fencing fails if the target has stopped its cluster
// stack. Such a target has no armed watchdog and does not watch the SBD disks, so nothing would reset it.
// Reporting success would be dangerous, because the client might rely on the reset. If the target has crashed
// instead of stopping its stack, the request must succeed.
func TestWatchdogAndSBDCannotFenceStoppedNode(t *testing.T) {
	parallel(t)
	for method, start := range namedVariants(t, map[string]func(*testing.T) *cluster{
		"watchdog": func(t *testing.T) *cluster { return clusterWithResourcesOnNode1(t, watchdogConfig()) },
		"SBD":      func(t *testing.T) *cluster { return sbdClusterWithIdleNode2(t, 3, "false") },
	}) {
		for end, isStopped := range namedVariants(t, map[string]bool{"crashed": false, "stopped": true}) {
			t.Run(method+" "+end, func(t *testing.T) {
				c := start(t)
				if isStopped {
					c.stopAndPowerOff(1)
				} else {
					c.crash(1)
					c.runFor(time.Minute)
				}
				const token = step.Token(1 << 42)
				c.nodes[0].handleEvent(step.Fence{Token: token, Node: "node2", Action: "reboot"})
				c.runFor(2 * time.Minute)
				err, answered := c.nodes[0].replies[token]
				if !answered || (err != nil) != isStopped || isStopped && !strings.Contains(err.Error(), "confirm") {
					c.fatalf("answered: %t, with the error %v", answered, err)
				}
			})
		}
	}
}
