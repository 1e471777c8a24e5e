// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// This test checks the evaluation of a rule that selects the delay and the timeout of a fence device. The rule
// must be evaluated for the node that runs the device.
func TestFenceDeviceRulesUseTheExecutingNode(t *testing.T) {
	parallel(t)
	for ruleNode, applies := range map[string]bool{"node1": true, "node2": false} {
		c := newCluster(t, 1, 3, fencedConfig()).bootAndSettle()
		c.configure("constraints", `<constraints><rsc_location id="runner" rsc="fence" node="node1" score="INFINITY"/></constraints>`)
		c.configure("resources", `<resources><primitive id="fence"><instance_attributes id="own">
<rule id="rule"><expression id="on" attribute="#uname" operation="eq" value="`+ruleNode+`"/></rule>
<nvpair id="delay" name="pcmk_delay_base" value="20s"/><nvpair id="limit" name="pcmk_reboot_timeout" value="77s"/>
</instance_attributes></primitive></resources>`)
		c.fenceRuns = nil
		c.nodes[0].handleEvent(step.Fence{Token: 7777, Node: "node3", Action: "reboot"})
		took := c.waitFor("the device", time.Minute, func() bool { return len(c.fenceRuns) > 0 })
		timeout := c.fenceRuns[0].Run.Timeout
		if (took >= 20*time.Second) != applies || (timeout == 77*time.Second) != applies {
			t.Errorf("with a rule for %s, node1 ran the device after %v with a timeout of %v", ruleNode, took, timeout)
		}
	}
}

// This test checks that a fence agent does not start if its fence device changes during the fencing delay. The
// relevant changes are disabling the device and changing its parameters. With outdated parameters, the agent could
// switch off the wrong machine and report success.
func TestChangingAFenceDeviceCancelsItsDelayedAction(t *testing.T) {
	parallel(t)
	const device = `<resources><primitive id="fence"><%s id="own"><nvpair id="%s" name="%[2]s" value="%s"/></%[1]s></primitive></resources>`
	for _, change := range variants(t, []struct {
		set, name, value string
		starts           bool
	}{
		{"meta_attributes", "priority", "1", true},
		{"meta_attributes", "target-role", "Stopped", false},
		{"instance_attributes", "pcmk_host_map", "node3:7", false},
	}) {
		c := newCluster(t, 1, 3, fencedConfig()).bootAndSettle()
		c.configure("constraints", `<constraints><rsc_location id="runner" rsc="fence" node="node1" score="INFINITY"/></constraints>`)
		n := c.nodes[0]
		order := step.RunFence{Device: n.core.view.Devices("node1")[0]}
		order.Run.Target, order.Run.Action = "node3", "reboot"
		c.configure("resources", fmt.Sprintf(device, change.set, change.name, change.value))
		if err := n.core.RecheckFence(order); (err == nil) != change.starts {
			t.Errorf("after setting %s=%s, the check before the agent returned %v", change.name, change.value, err)
		}
	}
}
