// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/pengine/internal/terse"
)

// In each of these configurations, the prerequisite "a" reaches the required role only on node n2. All
// other resources prefer n1.
var prerequisitesOnSecondNode = map[string]string{
	"banned":     "clone a\n  primitive ap\nlocation ban a n1 -INFINITY\norder o a b",
	"single":     "clone a meta.clone-max=1\n  primitive ap\nlocation la a n2 10\norder o a b",
	"unpromoted": "clone a meta.promotable=true\n  primitive ap\norder o a b first-action=promote",
}

func stepsFromColdStart(t *testing.T, resources string) []string {
	t.Helper()
	root, err := terse.CIB(`option dc-version=2.1.5-quorate fencing-enabled=false
node n1 transient.master-bp=10 transient.master-bq=10
node n2 transient.master-bp=5 transient.master-bq=5 transient.master-ap=5
` + resources)
	if err != nil {
		t.Fatal(err)
	}
	steps, root := stepsUntilStable(t, root)
	if more, _ := stepsUntilStable(t, root); len(more) > 0 {
		t.Errorf("the cluster does not become stable: %q", more)
	}
	return steps
}

func TestInterleavedInstanceIsPlacedWithItsPrerequisite(t *testing.T) {
	const clone = "clone b meta.interleave=true meta.promotable=true\n"
	for name, c := range map[string]struct{ config, want, unwanted string }{
		"promotion":          {clone + "  primitive bp\n", "promote bp on n2", "start bp on n1"},
		"promotion of group": {clone + "  group g\n    primitive bp\n    primitive bq\n", "promote bq on n2", "start bp on n1"},
		"colocation": {
			clone + "  primitive bp\nprimitive x\nlocation lx x n1 100\ncolocation c x b INFINITY\n", "start x on n2", "start x on n1",
		},
		"optional colocation": {
			clone + "  primitive bp\nprimitive x\nlocation lx x n1 1\ncolocation c x b 100\n", "start x on n2", "start x on n1",
		},
		"interleaved colocation": {
			clone + "  primitive bp\nclone x meta.interleave=true\n  primitive xp\ncolocation c x b INFINITY\n",
			"start xp on n2", "start xp on n1",
		},
		"colocation with bundle": {
			"bundle b podman.image=i podman.replicas=2 meta.interleave=true\nprimitive x\nlocation lx x n1 100\ncolocation c x b INFINITY\n",
			"start x on n2", "start x on n1",
		},
	} {
		for kind, a := range prerequisitesOnSecondNode {
			for _, symmetrical := range []string{"true", "false"} {
				t.Run(name+"/"+kind+"/"+symmetrical, func(t *testing.T) {
					steps := stepsFromColdStart(t, c.config+a+" then-action=start symmetrical="+symmetrical)
					if !slices.Contains(steps, c.want) || slices.Contains(steps, c.unwanted) {
						t.Errorf("want %q and not %q: %q", c.want, c.unwanted, steps)
					}
				})
			}
		}
	}
}

func TestInstanceIsPromotedWherePrerequisiteRuns(t *testing.T) {
	for kind, a := range prerequisitesOnSecondNode {
		for _, symmetrical := range []string{"true", "false"} {
			t.Run(kind+"/"+symmetrical, func(t *testing.T) {
				steps := stepsFromColdStart(t, "clone b meta.interleave=true meta.promotable=true\n  primitive bp\n"+
					a+" then-action=promote symmetrical="+symmetrical)
				if !slices.Contains(steps, "promote bp on n2") || slices.Contains(steps, "promote bp on n1") {
					t.Errorf("bp must be promoted only on n2: %q", steps)
				}
			})
		}
	}
}

func TestInterleavedInstanceOutlivesItsPrerequisiteIfOrderingIsAsymmetrical(t *testing.T) {
	for _, action := range []string{"start", "promote"} {
		root := settledStack(t, `clone a
  primitive ap
clone b meta.interleave=true meta.promotable=true
  primitive db
primitive x
colocation c x b INFINITY with-rsc-role=Promoted
order o a b symmetrical=false then-action=`+action)
		banFrom(root, "a", "n1")
		if steps, _ := stepsUntilStable(t, root); !slices.Equal(steps, []string{"stop ap on n1"}) {
			t.Errorf("then-action=%s: %q", action, steps)
		}
	}
}
