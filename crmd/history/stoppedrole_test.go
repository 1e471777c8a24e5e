// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
)

func TestResourceIsActiveWhileStoppedRoleMonitorFindsIt(t *testing.T) {
	const monitorKey = "db_monitor_7000"
	add := func(n *history.Node, action string, interval time.Duration, call int, expected, exit lrmd.ExitCode) {
		op := lrmd.Op{
			Resource: "db", Agent: lrmd.Agent{Class: "ocf", Provider: "heartbeat", Type: "Dummy"}, Action: action, Interval: interval,
			UserData: fmt.Sprintf("%d:1:%d:11111111-2222-3333-4444-555555555555", call, expected),
		}
		n.Add(lrmd.Result{Op: op, CallID: call, ExitCode: exit, Status: lrmd.StatusDone}, history.OriginRefresh, nil)
	}
	monitor := func(n *history.Node, exit lrmd.ExitCode) {
		add(n, "monitor", 7*time.Second, 2, outcome.NotRunning, exit)
	}
	cancel := func(n *history.Node) {
		n.Resource("db").EndMonitor(monitorKey)
		n.ForgetRecord("db", monitorKey)
	}
	for _, c := range []struct {
		name   string
		then   func(n *history.Node)
		active bool
	}{
		{"nothing else happens", func(*history.Node) {}, true},
		{"the monitor is canceled", cancel, true},
		{"the service ends", func(n *history.Node) { monitor(n, outcome.NotRunning) }, false},
		{"the service ends and the monitor is canceled", func(n *history.Node) { monitor(n, outcome.NotRunning); cancel(n) }, false},
		{"the cluster stops the service", func(n *history.Node) { add(n, "stop", 0, 3, outcome.OK, outcome.OK) }, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := history.NewNode("1", "node1")
			add(n, "stop", 0, 1, outcome.OK, outcome.OK)
			monitor(n, outcome.NotRunning)
			monitor(n, outcome.OK)
			c.then(n)
			r := n.Resource("db")
			if r.Active() != c.active || history.MayRun(r.Element()) != c.active {
				t.Errorf("Active = %t and MayRun = %t, want %t", r.Active(), history.MayRun(r.Element()), c.active)
			}
			if r.HasIncompleteStop() {
				t.Error("the successful stop counts as incomplete")
			}
			n.Forget("db")
			if remembered := len(n.Unconfirmed()) > 0; remembered != c.active {
				t.Errorf("after a cleanup, the resource counts as active: %t, want %t", remembered, c.active)
			}
		})
	}
}
