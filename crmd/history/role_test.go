// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
)

// This test checks that a new record carries the promoted role even if only a recurring monitor has seen that
// role. The scheduler would treat the instance as unpromoted if the record lacked the role.
func TestHistoryKeepsAPromotedRoleThatOnlyAMonitorHasSeen(t *testing.T) {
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
			res := resultOf(i, action)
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

// This test checks that the scheduler trusts the promoted role in a monitor's record only if the record is up to
// date. The scheduler must ignore the role if later operations have demoted or stopped the instance. The scheduler
// must use the role if the record holds the latest result, even if other records have higher call IDs.
func TestSchedulerReadsLatestRole(t *testing.T) {
	const config = `<cib><configuration><crm_config/><nodes><node id="1" uname="node1"/></nodes><resources>
<clone id="all"><meta_attributes id="m"><nvpair id="p" name="promotable" value="true"/></meta_attributes>
<primitive id="db" class="ocf" provider="test" type="db"/></clone></resources><constraints/></configuration>
<status><node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>`
	for _, c := range []struct {
		actions    []string // the last action fails, unless it is the monitor
		isPromoted bool
	}{
		{[]string{"start", "promote", "monitor", "demote", "stop", "start"}, false},
		{[]string{"start", "promote", "monitor", "demote", "stop"}, false},
		{[]string{"start", "promote", "monitor", "demote", "stop", "start", "reload-agent"}, false},
		{[]string{"start", "promote", "monitor", "demote", "stop", "start", "asyncmon"}, false},
		{[]string{"start", "promote", "monitor", "asyncmon"}, true},
		{[]string{"start", "asyncmon", "monitor"}, true},
	} {
		n := NewNode("1", "node1")
		for i, action := range c.actions {
			res := resultOf(i, action)
			if i == len(c.actions)-1 && action == "monitor" {
				res.CallID = 1 // The monitor was running all along.
			} else if i == len(c.actions)-1 {
				res.ExitCode = outcome.GenericError
			}
			n.Add(res, OriginUpdate, nil)
		}
		root, err := document.Parse([]byte(config))
		if err != nil {
			t.Fatal(err)
		}
		document.Child(document.Section(root, "status"), "node_state").AddChild(n.LRM())
		cluster, err := status.Unpack(root, status.Settings{})
		if err != nil {
			t.Fatal(err)
		}
		if role := cluster.FindResource("db:0", status.MatchHistory).Role; (role == status.RolePromoted) != c.isPromoted {
			t.Errorf("after %v, the role is %v", c.actions, role)
		}
	}
}

// resultOf returns a successful result for an action. The call ID and the transition key are derived from the
// index. If the action is "monitor", the result reports that the instance is promoted.
func resultOf(index int, action string) lrmd.Result {
	res := lrmd.Result{Op: lrmd.Op{Resource: "db", Action: action}, CallID: index + 1}
	if action == "monitor" {
		res.Op.Interval, res.ExitCode = 10*time.Second, outcome.RunningPromoted
	}
	res.Op.UserData = fmt.Sprintf("%d:1:%d:00000000-0000-0000-0000-000000000000", index, int(res.ExitCode))
	return res
}
