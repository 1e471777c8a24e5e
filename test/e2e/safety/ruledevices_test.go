// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"syscall"
	"testing"
)

// This test checks that a fencing level starts over if its devices change while it runs. The level has two devices,
// each of which controls one power strip. After the first device has switched its outlet off, the configuration swaps
// the strips of the two devices. Both strips must be off before the service is recovered. This must hold even if the
// parameter that names the strip is in an attribute set with a rule.
func TestFencingLevelStartsOverIfRuleBasedDeviceParametersChange(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		rule := ""
		if faulty {
			rule = "rule #uname eq node1 or #uname eq node2"
		}
		devices := func(first, second string) string {
			const device = "primitive %s stonith:fence_outlets params %s unit=%s params pcmk_host_map=node3:3 pcmk_delay_base=%s\n"
			return fmt.Sprintf(device, "first", rule, first, "0s") + fmt.Sprintf(device, "second", rule, second, "6s")
		}
		c := outletCluster(t, devices("b", "a")+"fencing_topology node3: first,second")
		c.signalProcesses(3, "", syscall.SIGSTOP)
		c.awaitText("outlets.log", " off ")
		c.loadConfig(1, devices("a", "b"))
		c.checkRecoveryFollowsPowerLoss("a3", "b3")
	})
}
