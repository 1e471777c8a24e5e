// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/pengine/internal/terse"
	"github.com/quorate/quorate/pengine/sched"
)

func TestWarningListsStalledActionsWithCause(t *testing.T) {
	const (
		nodes  = "node n1\nnode n2\n"
		pair   = "primitive a\nprimitive b\norder o a b\n"
		failed = "ran n1 a start rc=6\n"
	)
	for name, c := range map[string]struct{ cluster, want string }{
		"unmanaged resource on a standby node": {
			"node n1 attr.standby=on\nnode n2\nprimitive a\nprimitive b meta.is-managed=false\nprimitive c\n" +
				"order o1 a b\norder o2 b c\nran n1 a start\nran n1 b start\nran n1 c start",
			"b is unmanaged: start of c on n2",
		},
		"blocked dependent": {
			"node n1 attr.standby=on\nnode n2\nprimitive a\ngroup g\n  primitive b op.stop=0,on-fail=block\norder o a g\n" +
				"ran n1 a start\nran n1 b start\nran n1 b stop rc=1",
			"b is blocked on n1: stop of a on n1, start of a on n2",
		},
		"blocked clone": {
			"node n1\nclone c\n  primitive a op.stop=0,on-fail=block\nprimitive b\norder o c b\nran n1 a start\nran n1 a stop rc=1",
			"a is blocked on n1: start of b on n1",
		},
		"shutdown": {
			"node n1 transient.shutdown=1\nprimitive a op.stop=0,on-fail=block\nran n1 a start\nran n1 a stop rc=1",
			"a is blocked on n1: shutdown of n1",
		},
		"failed prerequisite": {nodes + pair + failed, "a has failed and has no node left to run on: start of b on n1"},
		"cycle": {
			"node n1\n" + pair + "order back b a",
			"the order constraints form a cycle that includes the start of a on n1: start of a on n1, start of b on n1",
		},
		"cold start":            {nodes + pair, ""},
		"disabled prerequisite": {nodes + "primitive a meta.target-role=Stopped\nprimitive b\norder o a b\n" + failed, ""},
		"missing ticket":        {nodes + pair + "ticket t a T", ""},
		"no quorum":             {"quorum 0\n" + nodes + pair + "ran n1 a start", ""},
		"maintenance":           {"option maintenance-mode=true\n" + nodes + pair + "ran n1 b start", ""},
		"instance without a partner": {
			nodes + "clone c meta.promotable=true\n  primitive a\nclone d meta.interleave=true\n  primitive b\n" +
				"order o c d first-action=promote then-action=start", "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			root, err := terse.CIB("option dc-version=2.1.5-quorate fencing-enabled=false\n" + c.cluster)
			if err != nil {
				t.Fatal(err)
			}
			res, err := sched.Schedule(sched.Input{CIB: root, Now: testTime})
			if err != nil {
				t.Fatal(err)
			}
			var want []string
			if c.want != "" {
				want = []string{"planned actions are blocked because " + c.want}
			}
			if !slices.Equal(res.Warnings, want) {
				t.Errorf("got %q, want %q", res.Warnings, want)
			}
		})
	}
}
