// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// This test checks that a node stays in the cluster when it takes over its own unfinished fencing operation. The
// fencing reboots the node, and the node becomes the DC before the operation has finished. As the new DC, the node
// is then responsible for the operation.
//
// A node with two power supplies can boot before its fencing has finished, because it boots as soon as the first
// supply is switched on again. The test kills the old DC's controller while the second supply is being switched
// on. The rebooted node has seen only this last step of the fencing. It therefore cannot tell whether the fencing
// is aimed at its current boot or at an earlier boot.
func TestFencedNodeBecomesDCAfterReboot(t *testing.T) {
	config := strings.NewReplacer(
		"</resources>", `<primitive id="second" class="stonith" type="`+harmlessAgent+`"/></resources>`,
		"<constraints/>", `<constraints/>
<fencing-topology><fencing-level id="l" target-pattern="node.*" index="1" devices="fence,second"/></fencing-topology>`,
	).Replace(withOption(fencedConfig(), "no-quorum-policy", "ignore"))
	c := newCluster(t, 2, 2, config).bootAndSettle()
	survivor := c.dc()
	n := c.nodes[1-survivor.i]
	c.crash(n.i)
	c.waitFor("the first power supply", time.Minute, func() bool { return len(c.fenceRuns) == 3 })
	c.fenceAnswerDelay = 30 * time.Second
	c.runFor(10 * time.Second)
	c.boot(n.i)
	c.waitFor("the second power supply", time.Minute, func() bool { return len(c.fenceRuns) == 4 })
	c.runFor(time.Second)
	c.fenceAnswerDelay = 0
	c.killCRM(survivor.i, 100*time.Millisecond)
	c.runFor(2 * time.Minute)
	if !n.crm {
		c.fatalf("the new boot of %s has left the cluster: %v", n.name, n.exited)
	}
	c.awaitRecovery(time.Minute)
}
