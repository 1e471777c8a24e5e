// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/crmd/step"
)

// A node writes its operation history to its own copy of the CIB only, and that copy is then replaced with the DC's.
// The node must write its history again.
func TestNodeRestoresHistoryAfterLocalCIBReplacement(t *testing.T) {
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
