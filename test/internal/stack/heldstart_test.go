// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// longestOutageAfterReturn runs a scenario, and returns the longest time for which web runs nowhere after node3 has
// booted again. If confirms is set, an administrator confirms that node3 is down five seconds after its power has failed.
func longestOutageAfterReturn(t *testing.T, text string, confirms bool) (longest time.Duration) {
	t.Helper()
	var ranAt time.Duration
	_, failure := playObserved(t, text, func(*world) {}, func(w *world) {
		target := w.machine("node3")
		if confirms && target.boots == 1 && !target.on {
			confirms = false
			w.after(5*time.Second, func() {
				w.onFenced(target)
				w.command(Line{Verb: "confirm"}, func(token step.Token) step.Event {
					return step.ConfirmFenced{Token: token, Node: target.name}
				}, nil)
			})
		}
		if w.hostOf("web") == nil {
			return
		}
		if target.boots > 1 {
			longest = max(longest, w.now-ranAt)
		}
		ranAt = w.now
	})
	if failure != nil {
		t.Error(failure)
	}
	return longest
}

// This test checks that a healthy service is not stopped for a move to a node on which it may not start yet. The node
// loses power, and so its fence device hangs. The node boots and rejoins while the agent is still waiting, so the DC
// holds back every start there. The service prefers that node, but runs on another one. In the control cases, the node
// returns after the agent has timed out.
func TestServiceKeepsRunningWhileItsNextNodeAwaitsAFenceAgent(t *testing.T) {
	const afterFailure = "resource name=web prefer=node3 migration-threshold=1\ncrash-service resource=web\nwrite after=20s\n"
	const afterConfirmation = "resource name=web prefer=node3\n"
	for _, c := range []struct {
		name, setup, outage string
		confirms            bool
	}{
		{"the service had failed on the node/control", afterFailure, "70s", false},
		{"the service had failed on the node/scenario", afterFailure, "10s", false},
		{"the loss was confirmed by hand/control", afterConfirmation, "70s", true},
		{"the loss was confirmed by hand/scenario", afterConfirmation, "10s", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			text := "cluster nodes=3\n" + c.setup + "break-device how=hangs for=30s\npower-off node=node3 for=" + c.outage + "\nwrite after=200s"
			if outage := longestOutageAfterReturn(t, text, c.confirms); outage > 5*time.Second {
				t.Errorf("web was down for %v, although its node was healthy", outage.Round(time.Second))
			}
		})
	}
}
