// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
)

func TestPromotionBanAppliesToBundleHosts(t *testing.T) {
	for name, c := range map[string]struct {
		operation string // the operator in the rule's expression; empty for a constraint without a rule
		attribute string
		demotes   bool
	}{
		"node":                        {"", "", true},
		"rule that names the host":    {"eq", "#uname", true},
		"rule on any other attribute": {"eq", "#kind", false},
	} {
		t.Run(name, func(t *testing.T) {
			root := settledStack(t, dbBundle("podman.replicas=2 podman.promoted-max=1", ""))
			for _, host := range []string{"n1", "n2"} {
				ban := document.Add(document.Section(root, "constraints"), "rsc_location", "id", "ban-"+host, "rsc", "box")
				if c.operation == "" {
					document.Set(ban, "node", host)
				} else {
					ban = document.Add(ban, "rule", "id", "rule-"+host)
					value := map[string]string{"#uname": host, "#kind": "cluster"}[c.attribute]
					document.Add(ban, "expression", "id", "on-"+host, "attribute", c.attribute, "operation", c.operation, "value", value)
				}
				document.Set(ban, "role", "Promoted")
				document.Set(ban, "score", "-INFINITY")
			}
			steps, _ := stepsUntilStable(t, root)
			if hasStep(steps, "demote db") != c.demotes || hasStep(steps, "promote db") || hasStep(steps, "stop") {
				t.Errorf("want a demotion: %v, and nothing else; got %q", c.demotes, steps)
			}
		})
	}
}

func TestHostConstraintsSelectThePromotedReplica(t *testing.T) {
	for _, score := range []string{"-INFINITY", "INFINITY"} {
		moves := 0
		for _, host := range []string{"n1", "n2"} {
			root := settledStack(t, dbBundle("podman.replicas=2 podman.promoted-max=1", ""))
			document.Add(document.Section(root, "constraints"), "rsc_location",
				"id", "role", "rsc", "box", "role", "Promoted", "node", host, "score", score)
			if steps, _ := stepsUntilStable(t, root); hasStep(steps, "demote db") && hasStep(steps, "promote db") {
				moves++
			}
		}
		if moves != 1 {
			t.Errorf("a score of %s moves the role for %d of the two hosts, want 1", score, moves)
		}
	}
}
