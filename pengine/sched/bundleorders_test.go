// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// dbBundle returns a bundle that prefers n1. Its primitive gets the given attributes.
func dbBundle(bundle, primitive string) string {
	return "bundle box podman.image=i network.control-port=9999 " + bundle +
		"\n  primitive db op.monitor=10s meta.container-attribute-target=host " + primitive + "\nlocation prefer box n1 10\n"
}

func TestDependentRestartsWhenTheOnlyReplicaOfABundleFails(t *testing.T) {
	for kind, b := range kindsOf("b", "") {
		t.Run(kind, func(t *testing.T) {
			root := settledStack(t, dbBundle("", "")+b+"order o box "+topOf("b", kind))
			steps := runnableSteps(afterResults(t, root, "db_monitor_10000@box-0=1").Result.Graph)
			at := func(prefix string) int {
				return slices.IndexFunc(steps, func(s string) bool { return strings.HasPrefix(s, prefix) })
			}
			if at("stop bp") < 0 || at("stop bp") > at("stop db") || at("start bp") < at("start db") {
				t.Errorf("bp does not stop before db and start after it: %q", steps)
			}
		})
	}
}

func TestFailureInABundleRestartsOnlyDependentsOnTheSameHost(t *testing.T) {
	root := settledStack(t, dbBundle("podman.replicas=2", "")+`primitive near
primitive far
location l1 near n1 10
location l2 far n2 10
order o1 box near
order o2 box far`)
	steps := runnableSteps(afterResults(t, root, "db_monitor_10000@box-0=1").Result.Graph)
	if !hasStep(steps, "stop near") || !hasStep(steps, "start near") || hasStep(steps, "stop far") {
		t.Errorf("want a restart of near and none of far: %q", steps)
	}
}

func TestDependentRunsOnlyIfBundledResourceRuns(t *testing.T) {
	for kind, b := range kindsOf("b", "") {
		t.Run(kind, func(t *testing.T) {
			root := settledStack(t, dbBundle("", "meta.target-role=Started")+b+"order o box "+topOf("b", kind))
			document.Set(document.ByID(root, "nvpair", "db-meta-target-role"), "value", "Stopped")
			if steps, _ := stepsUntilStable(t, root); !hasStep(steps, "stop bp") || hasStep(steps, "start bp") {
				t.Errorf("bp runs without db: %q", steps)
			}
		})
	}
}

func TestAsymmetricalOrderingBlocksBundlePromotion(t *testing.T) {
	root := settledStack(t, dbBundle("podman.promoted-max=1 meta.target-role=Stopped", "")+
		"primitive a meta.target-role=Stopped\norder o a box then-action=promote symmetrical=false")
	document.Set(document.ByID(root, "nvpair", "box-meta-target-role"), "value", "Started")
	if steps, _ := stepsUntilStable(t, root); !hasStep(steps, "start db") || hasStep(steps, "promote db") {
		t.Errorf("want a start of db and no promotion: %q", steps)
	}
}

// This test checks that a dependent resource does not keep restarting if one replica of a bundle cannot start. Each
// replica needs a promoted instance of drbd on its own node, so the replica on n2 can never start. The resource "app"
// is ordered after the bundle. Once the cluster has settled, "app" must not restart.
func TestBlockedReplicaDoesNotRestartDependents(t *testing.T) {
	root := settledStack(t, dbBundle("podman.replicas=2 meta.interleave=true", "")+`clone lower meta.promotable=true
  primitive drbd
primitive app
order o1 lower box first-action=promote then-action=start
order o2 box app`)
	if steps := runnableSteps(afterResults(t, root).Result.Graph); len(steps) > 0 {
		t.Errorf("a settled cluster runs %q", steps)
	}
}

// This test checks that a blocked demotion does not cause a restart loop. The clone of fs is ordered after the
// promotion of drbd. The test raises a promotion score, which would normally move the promoted role of drbd from
// n1 to n2. However, fs fails to stop on n1, so drbd cannot be demoted there. The instance of fs on n2 must not
// restart again and again.
func TestBlockedDemotionCausesNoRestartLoop(t *testing.T) {
	root := settledStack(t, `clone lower meta.promotable=true
  primitive drbd
clone mid
  primitive fs `+blocksOnFailedStop+`
xml constraints <rsc_order id="o"><resource_set id="s1" sequential="false" require-all="false" action="promote">`+
		`<resource_ref id="lower"/></resource_set><resource_set id="s2"><resource_ref id="mid"/></resource_set></rsc_order>`)
	document.Set(document.ByID(root, "nvpair", "status-2-master-drbd"), "value", "5000")
	rep := afterResults(t, root, "fs_stop_0@n1=1")
	for range 2 {
		rep = afterResults(t, rep.Output)
	}
	if steps := runnableSteps(rep.Result.Graph); len(steps) > 0 {
		t.Errorf("the third transition runs %q", steps)
	}
}
