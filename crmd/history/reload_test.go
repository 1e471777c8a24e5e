// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"testing"
	"time"

	"github.com/quorate/quorate/lrmd"
)

func TestReloadLeavesInstancePromoted(t *testing.T) {
	n := NewNode("1", "node1")
	for i, step := range []struct {
		action   string
		promoted bool
	}{{"start", false}, {"reload-agent", false}, {"promote", true}, {"reload-agent", true}, {"demote", false}} {
		op := lrmd.Op{Resource: "db", Action: step.action}
		n.Add(Pending(op, time.Time{}), OriginUpdate, nil)
		if step.promoted && !MayBePromoted(n.Resource("db").Last()) {
			t.Errorf("step %d: not promoted during %s", i, step.action)
		}
		n.Add(lrmd.Result{Op: op, CallID: i + 1}, OriginUpdate, nil)
		if got := MayBePromoted(n.Resource("db").Last()); got != step.promoted {
			t.Errorf("step %d: promoted after %s = %t, want %t", i, step.action, got, step.promoted)
		}
	}
}
