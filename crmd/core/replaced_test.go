// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/crmd/step"
)

// This test checks that a node writes its operation history again after its copy of the CIB has been replaced. The
// node's first write reaches only the node's own copy, and the DC's copy then overwrites that copy.
func TestNodeRewritesHistoryAfterLocalCIBIsReplaced(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 1, fencedConfig())
	n := c.nodes[(c.dc().i+1)%3]
	c.part = map[int]int{n.i: 1}
	n.lrm.restartCleanly()
	n.handleEvent(step.LRMSnapshot{Snapshot: n.lrm.snapshot()})
	c.runFor(10 * time.Millisecond)
	c.part = map[int]int{}
	n.root = c.dc().root
	n.handleEvent(step.CIBSnapshot{Root: n.root, Version: operation.VersionOf(n.root)})
	c.runFor(5 * time.Second)
	c.checkHistoriesMatchCIB()
	c.checkMonitors()
}
