// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/crmd/step"
)

// The node's writes reach only its own copy of the CIB, which the DC's copy then replaces.
func TestNodeRestoresHistoryAfterLocalCIBReplacement(t *testing.T) {
	c := formed(t, 1, fencing3())
	n := c.nodes[(c.dc().i+1)%3]
	c.part = map[int]int{n.i: 1}
	n.lrm.forgetAll()
	n.do(step.LRMSnapshot{Snapshot: n.lrm.snapshot()})
	c.runFor(10 * time.Millisecond)
	c.part = map[int]int{}
	n.root = c.dc().root
	n.do(step.CIBSnapshot{Root: n.root, Version: operation.VersionOf(n.root)})
	c.runFor(5 * time.Second)
	c.historiesAreTrue()
	c.allIsWatched()
}
