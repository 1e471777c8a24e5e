// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// withWatchdogTimeout changes stonith-watchdog-timeout in a cluster that uses watchdog fencing.
func withWatchdogTimeout(timeout string) func(*world) {
	return func(w *world) {
		for pair := range document.All(w.nodes[0].disk.stored, "nvpair") {
			if document.Get(pair, "name") == "stonith-watchdog-timeout" {
				pair.CreateAttr("value", timeout)
			}
		}
	}
}

// This test checks that a member feeds its watchdog again when the DC withdraws its fencing. A stop of db fails on
// node2, and an administrator cleans up the failure 2 s later. The watchdog has 28 s left at that time, and node2 also
// runs the healthy service web. In the control case, a power switch with a delay of 30 s takes the watchdog's place.
func TestCleanupCancelsWatchdogFencingOfMember(t *testing.T) {
	for name, cluster := range map[string]string{
		"control with a delayed power switch": "cluster nodes=3\ndevice kind=switch delay=30s",
		"watchdog":                            "cluster nodes=3 fencing=watchdog",
	} {
		t.Run(name, func(t *testing.T) {
			playWithoutWatchdogReset(t, cluster+`
resource name=db prefer=node2
resource name=web prefer=node2
fail-action resource=db action=stop how=error healed=yes
disable resource=db for=10m
cleanup resource=db after=2s`, withWatchdogTimeout("60s"))
		})
	}
}
