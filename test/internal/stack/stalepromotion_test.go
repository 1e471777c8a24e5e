// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
	"time"
)

// reportBrokenOrders runs a scenario, and reports a test error for each action that violates an ordering
// constraint. It also reports an error if, at the end, app is running although no instance of db is promoted.
func reportBrokenOrders(t *testing.T, text string) {
	t.Helper()
	seen := map[*agentRun]bool{}
	o := watchRoles(text, 5*time.Minute, func(o *orderWorld) {
		for _, m := range o.nodes {
			for _, r := range m.agents {
				if seen[r] || r.op.Interval > 0 || r.spec == nil || r.op.Action == "monitor" {
					continue
				}
				seen[r] = true
				if o.now > time.Minute {
					t.Logf("%v: %s of %s on %s", o.now.Round(time.Second), r.op.Action, r.op.Resource, m.name)
				}
				if problem := o.brokenOrder(r); problem != "" {
					t.Error(problem)
				}
			}
		}
	})
	var runs, isPromoted bool
	for _, m := range o.nodes {
		runs = runs || m.services["app"].active()
		isPromoted = isPromoted || m.services["db"].active() && m.services["db"].promoted
	}
	if runs && !isPromoted {
		t.Error("app is still running at the end, although db is promoted nowhere")
	}
}

// This test checks that a failure does not make a formerly promoted instance count as promoted again. The instance
// on node1 is promoted at first. Node1 then goes into standby, so the instance is demoted and stopped. Later, an
// action of the instance on node1 fails. In the control cases, the instance on node1 has never been promoted.
func TestFormerPrimaryDoesNotCountAsPromotedAfterFailure(t *testing.T) {
	const (
		head = `cluster nodes=3
unit name=db kind=promotable start=4s stop=4s promote=2s demote=2s OPTIONS
unit name=app prefer=node2
order first=db first-action=promote then=app
move resource=db to=PRIMARY for=15s
standby node=node1 at=30s for=30s
`
		start = "fail-action resource=db action=start at=55s\n"
		stop  = "fail-action resource=db action=stop at=80s\nstandby node=node1 at=90s for=10m\n"
	)
	for _, c := range []struct{ name, options, steps string }{
		{"no failure", "start-fail=block", ""},
		{"start fails with the default policy", "", start},
		{"start fails with on-fail=block", "start-fail=block", start},
		{"start fails in node maintenance", "", start + "unmanage node=node1 at=62s for=10m"},
		{"later stop fails with on-fail=block", "stop-fail=block", stop},
		{"later stop runs into node maintenance", "", "standby node=node1 at=90s for=10m\nunmanage node=node1 at=92s for=10m"},
	} {
		for _, primary := range []struct{ name, node string }{{"control/", "node2"}, {"former primary/", "node1"}} {
			t.Run(primary.name+c.name, func(t *testing.T) {
				reportBrokenOrders(t, strings.NewReplacer("OPTIONS", c.options, "PRIMARY", primary.node).Replace(head)+c.steps)
			})
		}
	}
}

// This test checks that the failed start of a formerly promoted instance does not satisfy an ordering constraint.
// The resource app is ordered after the promotion of db. The instance of db on node1 was promoted earlier, and now
// fails to start while node1 is in maintenance. No instance is promoted, so app must not start.
func TestDependentWaitsAfterFormerPrimaryFailsToStart(t *testing.T) {
	const head = `cluster nodes=3
unit name=db kind=promotable start=4s stop=4s promote=2s demote=2s
unit name=app prefer=node2
order first=db first-action=promote then=app
move resource=db to=node1 for=15s
disable resource=db at=30s for=40s
ban resource=db node=node2 at=60s for=30s
ban resource=db node=node3 at=60s for=30s
`
	const failure, maintenance = "fail-action resource=db action=start at=65s\n", "unmanage node=node1 at=72s for=10m\n"
	for _, c := range []struct{ name, text string }{
		{"control/no failure", head + maintenance},
		{"control/another former primary", strings.Replace(head, "to=node1", "to=node2", 1) + failure + maintenance},
		{"former primary", head + failure + maintenance},
	} {
		t.Run(c.name, func(t *testing.T) { reportBrokenOrders(t, c.text) })
	}
}

// This test checks that a blocked instance does not affect the promoted instance on another node. The instance on
// node1 was promoted earlier. Its start or stop then fails with on-fail=block. The cluster must not demote the
// healthy instance that is now promoted on another node.
func TestPrimaryStaysPromotedWhenFormerPrimaryIsBlocked(t *testing.T) {
	const head = `cluster nodes=3
unit name=db kind=promotable start=4s stop=4s start-fail=block stop-fail=block
move resource=db to=PRIMARY for=15s
standby node=node1 at=30s for=30s
`
	for _, c := range []struct{ name, steps string }{
		{"start", "fail-action resource=db action=start at=55s"},
		{"stop", "fail-action resource=db action=stop at=80s\nstandby node=node1 at=90s for=10m"},
	} {
		for _, primary := range []struct{ name, node string }{{"control/", "node2"}, {"former primary/", "node1"}} {
			t.Run(primary.name+c.name, func(t *testing.T) {
				o := watchRoles(strings.Replace(head, "PRIMARY", primary.node, 1)+c.steps, 5*time.Minute, func(*orderWorld) {})
				for _, m := range o.nodes {
					if s := m.services["db"]; s.active() && s.promoted {
						return
					}
				}
				t.Error("db is promoted nowhere")
			})
		}
	}
}
