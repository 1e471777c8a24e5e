// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/wire"
)

// This test checks that the cluster does not trust the result of SBD or watchdog fencing if the fence device ran
// on a node with an older release. Such a node reports success without checking that the target is able to reset
// itself. Here the fence device runs on node2, which imitates an older release. The target, node3, has shut down
// in maintenance mode, and has stopped using its watchdog and the SBD disks.
func TestSelfFencingReportedByOlderReleaseIsNotTrusted(t *testing.T) {
	watchdog := fmt.Sprintf(head, "true", `<primitive id="fence" class="stonith" type="fence_watchdog"/>`)
	for name, config := range map[string]string{
		"sbd":      strings.Replace(fencedConfig(), "fence_sim", "fence_sbd", 1),
		"watchdog": withOption(watchdog, "stonith-watchdog-timeout", "10s"),
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 21, 3, preferNode(config, "node2", "fence"))
			older := c.nodes[1]
			c.imitateSecondRelease(older)
			imitate := c.dropMessage
			c.dropMessage = func(from, to *simNode, m *wire.Message) bool {
				if from == older && m.FenceRan != nil {
					*m.FenceRan = wire.FenceRan{ID: m.FenceRan.ID, Op: m.FenceRan.Op, OK: true}
				}
				return imitate(from, to, m)
			}
			for i, n := range c.nodes {
				n.sbd.watcher = "lrmd"
				c.boot(i)
				c.runFor(5 * time.Second)
			}
			c.runFor(2 * time.Minute)
			c.pinToNode3()
			c.dc().changeOption("maintenance-mode", "true")
			c.runFor(5 * time.Second)
			c.requestShutdown(2)
			c.runFor(5 * time.Second)
			c.split(map[int]int{2: 1})
			c.runFor(10 * time.Second)
			c.dc().changeOption("maintenance-mode", "false")
			c.wantNode3NotFenced()
		})
	}
}
