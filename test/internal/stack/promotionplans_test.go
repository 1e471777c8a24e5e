// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

func mustPlayOrders(t *testing.T, text string) {
	t.Helper()
	if problem := playOrders(orderLines(text), nil); problem != "" {
		t.Error(problem)
	}
}

// This test checks that the DC retries a failed promotion without waiting for cluster-recheck-interval. The
// promotion of the only remaining instance fails once, and the cluster restarts the instance. The DC must then
// promote the instance again.
func TestInstanceIsPromotedAgainAfterFailedPromotion(t *testing.T) {
	const text = `cluster nodes=2
unit name=db kind=promotable
fail-action resource=db action=promote
standby node=node1 at=1s
`
	t.Run("control with an unrelated write", func(t *testing.T) { mustPlayOrders(t, text+"write at=20s") })
	t.Run("no further event", func(t *testing.T) { mustPlayOrders(t, text) })
}

// This test checks that a monitor is not called with the new value of a reloadable parameter until the resource
// has been reloaded. An administrator changes the parameter while an ordering constraint blocks the promotion of
// an instance.
func TestMonitorWaitsForReloadWhilePromotionIsBlocked(t *testing.T) {
	const text = `cluster nodes=3
unit name=disk
unit name=db kind=promotable
order first=disk then=db then-action=promote
set parameter=tune resource=db at=10s
`
	t.Run("control with a running prerequisite", func(t *testing.T) { mustPlayOrders(t, text) })
	t.Run("stopped prerequisite", func(t *testing.T) { mustPlayOrders(t, text+"disable resource=disk for=30s") })
}

// This test checks that a promoted instance is not promoted a second time without a demotion in between. The
// promotion of db is ordered after the start of the clone dlm. One instance of dlm stops and starts again, while
// the other two instances keep running.
func TestPromotedInstanceIsNotPromotedAgainWithoutDemotion(t *testing.T) {
	const text = `cluster nodes=3
unit name=dlm kind=clone start=2s
unit name=db kind=promotable promote=2s
order first=dlm then=db then-action=promote
`
	for _, c := range []struct{ name, step string }{
		{"control without a restart", "write"},
		{"one instance stops and starts again", "ban resource=dlm node=%s for=3s"},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, node := range []string{"node1", "node2", "node3"} {
				times := actionTimes(orderLines(text + strings.ReplaceAll(c.step, "%s", node)))
				count := map[string]int{}
				for key, at := range times {
					count[strings.Fields(key)[0]] += len(at)
				}
				if count["promote"] > count["demote"] {
					t.Errorf("db was promoted again without a demotion: %v", times)
				}
			}
		})
	}
}
