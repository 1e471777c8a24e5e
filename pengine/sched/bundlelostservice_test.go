// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// This test checks that a dependent resource restarts when the primitive in a bundle is started again inside a
// running container. The bundle has one instance of the primitive db. The test erases the history of db, and a
// probe then reports that db is stopped. The resource "app" is ordered after the bundle, so "app" must restart.
// The control case runs the same scenario with a clone instead of the bundle.
func TestDependentRestartsWhenBundledResourceRestarts(t *testing.T) {
	for name, c := range map[string]struct{ config, node string }{
		"control: clone": {"clone box meta.clone-max=1\n  primitive db\nlocation prefer box n1 10\n", "n1"},
		"bundle":         {dbBundle("", ""), "box-0"},
	} {
		t.Run(name, func(t *testing.T) {
			root := settledStack(t, c.config+"primitive app\nlocation l app n2 10\norder o box app")
			history := root.FindElement("status/node_state[@uname='" + c.node + "']//lrm_resource[@id='db']")
			history.Parent().RemoveChild(history)
			steps := runnableSteps(afterResults(t, root, "db_monitor_0@"+c.node+"=7").Result.Graph)
			if !hasStep(steps, "start db") || !hasStep(steps, "stop app") {
				t.Errorf("want a stop of app and a start of db, got %q", steps)
			}
		})
	}
}

// This test checks a colocation that applies only to the promoted role. Such a colocation must not stop unpromoted
// instances. The promoted role of the clone "disks" is colocated with a bundle that runs only on n1. The instance of
// the clone on n2 must keep running.
func TestColocationOfThePromotedRoleDoesNotStopUnpromotedInstances(t *testing.T) {
	for name, primary := range map[string]string{
		"control: clone": "clone box meta.clone-max=1\n  primitive db\nlocation prefer box n1 10\n",
		"bundle":         dbBundle("", ""),
	} {
		t.Run(name, func(t *testing.T) {
			root := settledStack(t, primary+"clone disks meta.promotable=true\n  primitive drbd")
			c := root.FindElement("configuration/constraints").CreateElement("rsc_colocation")
			for _, a := range [][2]string{{"id", "c"}, {"rsc", "disks"}, {"rsc-role", "Promoted"}, {"with-rsc", "box"}, {"score", "INFINITY"}} {
				c.CreateAttr(a[0], a[1])
			}
			if steps, _ := stepsUntilStable(t, root); hasStep(steps, "stop drbd") {
				t.Errorf("an unpromoted instance is stopped: %q", steps)
			}
		})
	}
}
