// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
)

// The scheduler believes a record that lacks the promoted role, so a record must carry that role even if only a recurring
// monitor has seen it.
func TestRecordCarriesRoleThatOnlyAMonitorHasSeen(t *testing.T) {
	for _, c := range []struct {
		actions    []string
		isPromoted bool
	}{
		{[]string{"start", "stop"}, false},
		{[]string{"start", "monitor", "stop"}, true},
		{[]string{"start", "monitor", "reload-agent"}, true},
		{[]string{"start", "monitor", "demote", "stop"}, false},
		{[]string{"start", "monitor", "demote", "stop", "start", "reload-agent"}, false},
	} {
		n := NewNode("1", "node1")
		for i, action := range c.actions {
			res := lrmd.Result{Op: lrmd.Op{Resource: "db", Action: action}, CallID: i + 1}
			res.Op.UserData = fmt.Sprintf("%d:1:0:00000000-0000-0000-0000-000000000000", i)
			if action == "monitor" {
				res.Op.Interval, res.ExitCode = 10*time.Second, outcome.RunningPromoted
			}
			if i == len(c.actions)-1 {
				res = Pending(res.Op, time.Time{})
			}
			n.Add(res, OriginUpdate, nil)
		}
		if got := MayBePromoted(n.Resource("db").Last()); got != c.isPromoted {
			t.Errorf("after %v, MayBePromoted = %t, want %t", c.actions, got, c.isPromoted)
		}
	}
}
