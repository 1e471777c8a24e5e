// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"testing"
)

const promotableDB = "clone c meta.promotable=true\n  primitive db op.monitor=10s op.monitor=11s,role=Promoted\n"

// This test checks that a promoted instance is demoted before its prerequisite, a clone, drops below clone-min
// running instances.
func TestInstanceIsDemotedBeforePrerequisiteFallsBelowCloneMin(t *testing.T) {
	const config = promotableDB + "clone a meta.clone-min=2\n  primitive ap op.monitor=10s\norder o a c then-action=promote"
	t.Run("restart", func(t *testing.T) {
		g := afterResults(t, settledStack(t, config), "ap_monitor_10000@n2=1").Result.Graph
		requireOrder(t, g, "demote db on n1", "stop ap on n2")
		requireOrder(t, g, "start ap on n2", "promote db on n1")
	})
	t.Run("stop", func(t *testing.T) {
		root := settledStack(t, config)
		banFrom(root, "a", "n2")
		rep := afterResults(t, root)
		requireOrder(t, rep.Result.Graph, "demote db on n1", "stop ap on n2")
		if steps := stackSteps(afterResults(t, rep.Output).Result.Graph); len(steps) > 0 {
			t.Errorf("the next transition is not empty: %q", steps)
		}
	})
}

// This test checks a promotion that is ordered after a resource set with require-all=false. The promoted instance
// must keep its role while any member of the set runs, and must be demoted before the last member stops.
func TestInstanceStaysPromotedWhileAnyPrerequisiteRuns(t *testing.T) {
	root := settledStack(t, promotableDB+`primitive x
group y
  primitive yp
location l y n2 10
xml constraints <rsc_order id="o"><resource_set id="s1" sequential="false" require-all="false">`+
		`<resource_ref id="x"/><resource_ref id="y"/></resource_set>`+
		`<resource_set id="s2" action="promote"><resource_ref id="c"/></resource_set></rsc_order>`)
	setTargetRole(root, "x", "Stopped")
	rep := afterResults(t, root)
	if steps := stackSteps(rep.Result.Graph); slices.Contains(steps, "demote db on n1") {
		t.Errorf("db is demoted although y keeps running: %q", steps)
	}
	setTargetRole(rep.Output, "y", "Stopped")
	requireOrder(t, afterResults(t, rep.Output).Result.Graph, "demote db on n1", "stop yp on n2")
}
