// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// This test checks that the cluster status shows why a node refuses to start resources. Node3 reboots without a
// watchdog, but the CIB still says that node3 has a watchdog. Node3's attempts to correct the CIB fail, as they
// would with a full disk, so node3 refuses to start resources. The status must show the reason until the
// correction succeeds.
func TestStatusShowsReasonForRefusedStarts(t *testing.T) {
	parallel(t)
	c := armedCluster(t, watchdogConfig())
	c.pinToNode3()
	c.crash(2)
	c.runFor(time.Minute)
	c.nodes[2].noWatchdog = true
	c.dropWrite = func(_ *simNode, req cib.Request) bool { return req.Section == "nodes" }
	c.boot(2)
	isShown := func() bool {
		return strings.Contains(string(document.Compact(c.dc().core.view.NodeState("3"))), "rely on the watchdog of node3")
	}
	c.waitFor("the reason in the status", 30*time.Second, isShown)
	c.dropWrite = nil
	c.waitFor("recovery", time.Minute, func() bool { return c.allRunning() && !isShown() })
}
