// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "math/rand/v2"

// routineTheme holds the features and steps of the scenarios that [GenerateRoutine] creates.
var routineTheme = theme{
	features: "vm vm vm promotable promotable remote remote guest clone unique group order slow timing limits watchdog",
	daemons:  "crmd crmd crmd crmd lrmd cibd pengined transitiond",
	work: "move move ban standby standby shutdown shutdown shutdown kill kill kill " +
		"refresh cleanup set disable maintenance cold-start crash-service",
}

// GenerateRoutine returns a scenario of everyday administration: a long series of commands, daemon restarts and
// orderly reboots. Each step waits until the cluster is idle. By the end of the scenario, the cluster has run many
// operations and has changed its DC many times. The scenarios from [Generate] are too short to reach that state.
func GenerateRoutine(seed uint64) Scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 4)), theme: &routineTheme} //nolint:gosec // a seed must be repeatable
	for range 1 + g.rng.IntN(3) {
		g.features = append(g.features, g.word(g.theme.features))
	}
	g.drawCluster()
	g.drawResources()
	g.resource = g.resources[0].text("name", "")
	for range 4 + g.rng.IntN(9) {
		g.scenario = append(g.scenario, g.drawRoutineStep(g.word(g.theme.work)).withArg("healed", g.maybeOneOf(50, "yes")))
	}
	return g.scenario
}

func (g *generator) drawRoutineStep(verb string) Line {
	l := Line{Verb: verb}
	target := oneOf(g, "dc", "dc", "host:"+g.resource, g.pickTarget(false))
	switch verb {
	case "kill":
		return l.withArg("node", target).withArg("daemon", g.word(g.theme.daemons))
	case "shutdown":
		return l.withArg("node", target).withArg("for", oneOf(g, "500ms", "8s", "20s", "1m"))
	case "standby":
		return l.withArg("node", g.pickTarget(false)).withArg("for", oneOf(g, "3s", "20s"))
	case "ban", "disable":
		return l.withArg("resource", g.anyResource()).withArg("for", oneOf(g, "3s", "20s"))
	case "cold-start":
		return l.withArg("first", g.node()).withArg("gap", g.maybeOneOf(50, "1s", "5s")).withArg("orderly", "yes")
	}
	return g.drawStep(verb, false)
}
