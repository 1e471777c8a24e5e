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

// The only remaining instance fails its promotion once, and is restarted. The DC must then promote it again without
// waiting for cluster-recheck-interval.
func TestInstanceIsPromotedAgainAfterFailedPromotion(t *testing.T) {
	const text = `cluster nodes=2
unit name=db kind=promotable
fail-action resource=db action=promote
standby node=node1 at=1s
`
	t.Run("control with an unrelated write", func(t *testing.T) { mustPlayOrders(t, text+"write at=20s") })
	t.Run("no further event", func(t *testing.T) { mustPlayOrders(t, text) })
}

// A reloadable parameter changes while an order blocks the promotion of an instance. The monitor must not get the new
// value before the reload has applied it.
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

// One instance of a prerequisite clone stops and starts again while two others keep running. The dependent instance must
// not be promoted a second time without a demotion.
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
