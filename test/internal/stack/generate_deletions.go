// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"math/rand/v2"
	"slices"
)

// GenerateDeletions takes a scenario from another generator and adds a step that deletes one
// of the resources and later creates it again. The resource may be running when it is deleted.
func GenerateDeletions(seed uint64) Scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 15))} //nolint:gosec // a seed must be repeatable
	for {
		s := oneOf(g, Generate, Generate, Generate, GenerateOptions)(g.rng.Uint64())
		if names := deletableResources(readConfig(s)); len(names) > 0 {
			l := Line{Verb: "delete"}.withArg("resource", oneOf(g, names...)).
				withArg("for", oneOf(g, "100ms", "3s", "20s", "1m", "6m")).withArg("after", g.maybeOneOf(50, "20ms", "1s"))
			return g.withStep(s, l)
		}
	}
}

// deletableResources returns the names of the resources that a scenario may delete. It omits
// resources that have an ordering constraint, a group, a ticket or a guest node. Deleting a
// resource ends those relationships, but the checkers would keep enforcing them.
func deletableResources(c *config) []string {
	var names []string
	for _, r := range c.resources {
		hasDependent := slices.ContainsFunc(c.resources, func(o *resource) bool { return o.first == r })
		if !hasDependent && r.first == nil && r.group == "" && r.guest == "" && !r.line.has("ticket") {
			names = append(names, r.name)
		}
	}
	return names
}
