// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"math/rand/v2"
	"slices"
)

// GenerateUnmanaged takes a scenario from [Generate] or [GenerateRoutine] and adds a period in which one resource
// is unmanaged or one node is in maintenance. The last step crashes a service, to test whether the cluster has
// resumed monitoring that service.
func GenerateUnmanaged(seed uint64) Scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 8))} //nolint:gosec // a seed must be repeatable
	s := oneOf(g, Generate, Generate, Generate, GenerateRoutine)(g.rng.Uint64())
	var resources []string
	for _, l := range s {
		if l.Verb == "resource" {
			resources = append(resources, l.text("name", ""))
		}
	}
	resource := oneOf(g, resources...)
	l := Line{Verb: "unmanage"}.withArg("resource", resource)
	if g.percent(50) {
		l = Line{Verb: "unmanage"}.withArg("node", oneOf(g, "host:"+resource, "host:"+resource, "spare:"+resource, "dc"))
	}
	l = l.withArg("for", oneOf(g, "3s", "20s", "1m", "4m")).withArg("after", g.maybeOneOf(30, "20ms", "1s"))
	return append(g.withStep(s, l), Line{Verb: "crash-service"}.withArg("resource", resource).withArg("healed", "yes"))
}

// withStep inserts a step at a random position among the steps of a scenario.
func (g *generator) withStep(s Scenario, step Line) Scenario {
	firstStep := 0
	for i, l := range s {
		if l.Verb == "resource" {
			firstStep = i + 1
		}
	}
	// A step with the argument "on" waits for an event that the preceding step causes. Do not insert the
	// new step between those two steps.
	at := firstStep + g.rng.IntN(len(s)-firstStep)
	for at > firstStep && s[at].has("on") {
		at--
	}
	return slices.Insert(s, at, step)
}
