// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/pengine/internal/terse"
)

func TestCloneWithoutPromotedInstanceIsReportedAsBlocked(t *testing.T) {
	const (
		clone  = "clone c meta.promotable=true\n  primitive db\n"
		bundle = "bundle c podman.image=i podman.promoted-max=1 network.control-port=9999\n  primitive db\n"
	)
	for name, c := range map[string]struct{ score, config, want string }{
		"promoted":           {"5", clone, ""},
		"no score":           {"", clone, "no instance of c can be promoted (n1: the agent has set no promotion score)"},
		"negative score":     {"-INFINITY", clone, "(n1: the promotion score is -INFINITY)"},
		"constraint":         {"5", clone + "location outdated c n1 -INFINITY role=Promoted", "(n1: the location rule outdated forbids it)"},
		"bundle":             {"", bundle, "no instance of c can be promoted (c-0: the agent has set no promotion score)"},
		"score by location":  {"", clone + "location l c n1 100 role=Promoted", ""},
		"demoted on purpose": {"", strings.Replace(clone, "true", "true meta.target-role=Unpromoted", 1), ""},
		"stopped on purpose": {"", strings.Replace(clone, "true", "true meta.target-role=Stopped", 1), ""},
		"held by colocation": {"5", "node n2\n" + clone + "primitive ip meta.target-role=Stopped\ncolocation x c ip INFINITY rsc-role=Promoted", ""},
		"ticket elsewhere":   {"", clone + "ticket t c T rsc-role=Promoted", ""},
	} {
		t.Run(name, func(t *testing.T) {
			node := "node n1"
			if c.score != "" {
				node += " transient.master-db=" + c.score
			}
			root, err := terse.CIB("option dc-version=2.1.5-quorate stonith-enabled=false\n" + node + "\n" + c.config)
			if err != nil {
				t.Fatal(err)
			}
			if blocks := afterResults(t, root.Copy()).Result.Blocks; len(blocks) > 0 {
				t.Errorf("before any instance has started, the blocks are %q", blocks)
			}
			for range 3 {
				_, root = runTransition(t, root)
			}
			if got := strings.Join(afterResults(t, root).Result.Blocks, "\n"); !strings.Contains(got, c.want) || c.want == "" && got != "" {
				t.Errorf("the blocks are %q, want %q", got, c.want)
			}
		})
	}
}
