// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
	"time"
)

// reportEarlyStarts runs a scenario, and reports a test error for each start of the resource app that violates an
// ordering constraint. It calls adjust after each event.
func reportEarlyStarts(t *testing.T, text string, adjust func(*orderWorld)) {
	t.Helper()
	seen := map[*agentRun]bool{}
	watchRoles(text, 2*time.Minute, func(o *orderWorld) {
		adjust(o)
		for _, m := range o.nodes {
			for _, r := range m.agents {
				if seen[r] || r.op.Interval > 0 || r.spec == nil || o.now < time.Minute {
					continue
				}
				seen[r] = true
				t.Logf("%v: %s of %s on %s", o.now.Round(time.Second), r.op.Action, r.op.Resource, m.name)
				if problem := o.brokenOrder(r); problem != "" && r.op.Resource == "app" {
					t.Error(problem)
				}
			}
		}
	})
}

// This test checks that a dependent resource does not start after its unmanaged prerequisite has lost the promoted
// role. The resource app is ordered after the promotion of db. While db is unmanaged, its promoted instance
// becomes unpromoted, and the monitor reports the change. An administrator enables app about 40 seconds later, but
// app must not start.
func TestDependentWaitsWhenUnmanagedPrerequisiteIsDemoted(t *testing.T) {
	const text = `cluster nodes=3
unit name=db kind=promotable
unit name=app
order first=db first-action=promote then=app
disable resource=app at=1s for=60s
unmanage resource=db at=10s for=5m
`
	for _, c := range []struct {
		name, text string
		demotes    bool
	}{
		{"control/keeps the role", text, false},
		{"control/managed", strings.Replace(text, "unmanage", "write", 1), true},
		{"unmanaged", text, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			isDue := c.demotes
			reportEarlyStarts(t, c.text, func(o *orderWorld) {
				if !isDue || o.now < 80*time.Second {
					return
				}
				isDue = false
				for _, m := range o.nodes {
					m.services["db"].promoted = false
				}
			})
		})
	}
}
