// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// The only instance of db has lost its history and has to be started. The resource that is ordered after it must restart.
func TestDependentRestartsWhenServiceStartsInRunningReplica(t *testing.T) {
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

// A colocation of only the promoted role must not stop the unpromoted instance.
func TestColocationOfPromotedRoleWithBundleKeepsUnpromotedInstance(t *testing.T) {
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
