// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
	"time"
)

// reportBrokenOrders plays a scenario, and reports each action that breaks an order. It also reports if app ends up running
// without a promoted instance of db.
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

// The instance on node1 is promoted, and is then demoted and stopped by a standby. A later failure on node1 must not make
// that instance count as promoted again. In the controls, node1 has never had the promoted instance.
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

// The start of the former primary fails while db is unmanaged. No instance is promoted, so app must not start.
func TestFailedStartOfFormerPrimarySatisfiesNoPromotionOrder(t *testing.T) {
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

// A failure that blocks the former primary must not demote the healthy primary on another node.
func TestBlockedFormerPrimaryLeavesHealthyPrimaryAlone(t *testing.T) {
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
