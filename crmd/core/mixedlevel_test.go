// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// powerAndDiskConfig returns a configuration with two fence devices: "fence" is a power switch, and "port" cuts a
// node off from storage. The argument level lists the devices of the only fencing level.
func powerAndDiskConfig(level string) string {
	return strings.NewReplacer(
		"</resources>", `<primitive id="port" class="stonith" type="fence_port">
<meta_attributes id="pm"><nvpair id="pm1" name="provides" value="unfencing"/></meta_attributes></primitive></resources>`,
		"<constraints/>", `<constraints><rsc_location id="prefer" rsc="r0" node="node3" score="100"/></constraints>
<fencing-topology><fencing-level id="l" target-pattern="node.*" index="1" devices="`+level+`"/></fencing-topology>`,
	).Replace(fencedConfig())
}

func TestRebootedNodeIgnoresTheLateResultOfATwoDeviceFencingLevel(t *testing.T) {
	parallel(t)
	for _, level := range variants(t, []string{"fence,port", "port,fence"}) {
		c := newCluster(t, 2, 3, powerAndDiskConfig(level)).bootAndSettle()
		c.fenceRuns = nil
		c.nodes[0].handleEvent(step.Fence{Token: 7777, Node: "node3", Action: "reboot"})
		c.waitFor("power on", time.Minute, func() bool { return len(c.fenceRuns) == 3 })
		c.fenceAnswerDelay = 40 * time.Second
		c.runFor(600 * time.Millisecond)
		c.fenceAnswerDelay = 0
		c.runFor(2 * time.Second)
		c.boot(2)
		c.runFor(2 * time.Minute)
		c.awaitRecovery(time.Minute)
		if c.runningOn("r0") != "node3" {
			c.fatalf("level %s: the new boot of node3 does not run r0", level)
		}
	}
}
