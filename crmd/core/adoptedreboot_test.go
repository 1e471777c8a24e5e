// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// This test checks that a rebooted node stays in the cluster if it becomes the DC before its own fencing has finished.
// As the new DC, the node must complete that fencing itself.
//
// The fencing target has two power supplies. It boots as soon as the first supply is switched on again. While the
// second supply is being switched on, the test kills the old DC's controller. The target has not seen the earlier steps
// of the fencing, which switched the supplies off. It therefore cannot tell whether the fencing applies to its current
// boot or to an earlier boot.
func TestRebootedNodeStaysInTheClusterIfItBecomesDCDuringItsFencing(t *testing.T) {
	parallel(t)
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
