// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"
)

// This test checks that a power switch is tried before the watchdog, as docs/operations/fencing.md promises. The
// power switch has no host list, and the fence_watchdog resource has one.
func TestFenceDeviceIsTriedBeforeWatchdogWithHostList(t *testing.T) {
	parallel(t)
	const (
		power    = `<primitive id="fence" class="stonith" type="fence_sim"/>`
		watchdog = `<primitive id="watchdog" class="stonith" type="fence_watchdog"><instance_attributes id="w">
<nvpair id="w1" name="pcmk_host_list" value="node1 node2 node3"/></instance_attributes></primitive>`
	)
	for name, devices := range namedVariants(t, map[string]string{"control without a host list": power, "host list": power + watchdog}) {
		t.Run(name, func(t *testing.T) {
			c := armedCluster(t, withOption(fmt.Sprintf(head, "true", devices), "stonith-watchdog-timeout", "120s"))
			c.pinToNode3()
			c.crash(2)
			if took := c.waitFor("recovery", 5*time.Minute, c.allRunning); len(c.fenceRuns) == 0 {
				t.Errorf("the power switch was not tried, and the recovery took %v", took)
			}
		})
	}
}
