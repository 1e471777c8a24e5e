// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"testing"

	"github.com/quorate/quorate/pengine/internal/terse"
)

func TestTicketAppliesToEveryMemberOfTagOrTemplate(t *testing.T) {
	const (
		resources = "template base\nclone c\n  group g\n    primitive p template=base\nprimitive q template=base\n"
		tag       = `xml configuration <tags><tag id="site"><obj_ref id="g"/><obj_ref id="q"/></tag></tags>` + "\n"
	)
	for name, constraint := range map[string]string{
		"tag":      tag + "ticket t site T",
		"template": "ticket t base T",
		"tag in a set": tag +
			`xml constraints <rsc_ticket id="t" ticket="T"><resource_set id="s"><resource_ref id="site"/></resource_set></rsc_ticket>`,
	} {
		t.Run(name, func(t *testing.T) {
			root, err := terse.CIB("option fencing-enabled=false dc-version=2.1.5-quorate\nnode n1\n" + resources + constraint)
			if err != nil {
				t.Fatal(err)
			}
			if steps, _ := stepsUntilStable(t, root); len(steps) > 0 {
				t.Errorf("without the ticket: %q", steps)
			}
		})
	}
}

func TestOrderingOnClonedResourceAppliesWithoutHistory(t *testing.T) {
	const clone = "clone c meta.target-role=Stopped\n  group g\n    primitive p\n"
	for name, config := range map[string]string{
		"member":           clone + "order o p app",
		"group":            clone + "order o g app",
		"bundle primitive": dbBundle("meta.target-role=Stopped", "") + "order o db app",
	} {
		t.Run(name, func(t *testing.T) {
			root, err := terse.CIB("option fencing-enabled=false dc-version=2.1.5-quorate\nnode n1\nprimitive app\n" + config)
			if err != nil {
				t.Fatal(err)
			}
			if steps, _ := stepsUntilStable(t, root); len(steps) > 0 {
				t.Errorf("without the prerequisite: %q", steps)
			}
		})
	}
}

func TestClonedGroupStartsDespiteConstraintsBetweenMembers(t *testing.T) {
	root := settledStack(t, "clone c\n  group g\n    primitive p op.monitor=10s\n    primitive q\norder o p q\ncolocation with q p INFINITY")
	if steps := runnableSteps(afterResults(t, root, "p_monitor_10000@n1=1").Result.Graph); !hasStep(steps, "start q on n1") {
		t.Errorf("the instance on n1 is not recovered: %q", steps)
	}
}
