// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"math/rand/v2"
	"slices"
)

// These lists hold the less common settings that [GenerateOptions] can add to a scenario. Each setting has a value
// other than its default. The checkers ignore these settings.
var (
	extraClusterOptions = []Arg{
		{"start-failure-is-fatal", "false"},
		{"concurrent-fencing", "false"},
		{"priority-fencing-delay", "5s"},
		{"transition-delay", "2s"},
		{"migration-limit", "1"},
		{"placement-strategy", "balanced"},
		{"node-pending-timeout", "60s"},
		{"cluster-recheck-interval", "20s"},
	}
	extraPrimitiveOptions = []Arg{{"allow-migrate", "true"}, {"multiple-active", "stop_unexpected"}}
	extraCloneOptions     = []Arg{{"interleave", "true"}, {"ordered", "true"}}
	extraOperationOptions = []Arg{{"record-pending", "false"}}
)

// GenerateOptions takes a scenario from [Generate] or [GenerateRoutine] and adds a random selection of less common
// settings. Many bugs appear only when two of these settings are combined, for example live migration and a
// promotable clone.
func GenerateOptions(seed uint64) Scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 6))} //nolint:gosec // a seed must be repeatable
	s := oneOf(g, Generate, Generate, Generate, GenerateRoutine)(g.rng.Uint64())
	g.addOptions(s)
	return s
}

// addOptions adds less common settings to the "cluster" and "resource" lines of a scenario.
func (g *generator) addOptions(s Scenario) {
	for i, l := range s {
		switch l.Verb {
		case "cluster":
			s[i] = g.withSomeOf(l, 20, slices.Concat(extraClusterOptions, extraOperationOptions))
		case "resource":
			s[i] = g.withSomeOf(l, 50, extraPrimitiveOptions)
			if l.has("kind") && l.text("kind", "") != "vm" {
				s[i] = g.withSomeOf(s[i], 40, extraCloneOptions)
			}
		}
	}
}

// withSomeOf adds a random subset of the arguments to a scenario line. Each argument has a chance of p percent.
func (g *generator) withSomeOf(l Line, p int, args []Arg) Line {
	for _, a := range args {
		l = l.withArg(a.Name, g.maybeOneOf(p, a.Value))
	}
	return l
}

// pairsOf looks up the given options in the scenario line l. It adds an nvpair element for each option that has a
// value.
func (x *xmlText) pairsOf(owner string, l Line, options []Arg) {
	for _, o := range options {
		x.pair(owner, o.Name, l.text(o.Name, ""))
	}
}
