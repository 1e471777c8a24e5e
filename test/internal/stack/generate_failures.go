// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"math/rand/v2"
	"strings"
)

// failureTheme holds the features and steps of the scenarios that [GenerateFailures] creates.
var failureTheme = theme{
	features:      "promotable promotable promotable vm group clone unique remote guest slow failure-timeout failure-timeout",
	daemons:       "lrmd lrmd crmd crmd crmd",
	work:          "crash-service crash-service set set move ban standby disable shutdown",
	interferences: "kill kill kill refresh refresh cleanup cleanup set ban standby maintenance shutdown power-off",
}

// GenerateFailures returns a scenario in which several actions fail on resources that have
// ordering constraints. Meanwhile, an administrator runs cleanups and daemons restart. The
// other generators rarely make an action fail during the recovery from another failure.
func GenerateFailures(seed uint64) Scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 9)), theme: &failureTheme} //nolint:gosec // a seed must be repeatable
	g.features = []string{"order", g.word(g.theme.features), g.word(g.theme.features)}
	g.drawCluster()
	g.drawResources()
	for i, l := range g.scenario {
		if l.Verb == "resource" {
			g.scenario[i] = g.withFailurePolicy(l)
		}
	}
	g.resource, g.daemon = g.resources[0].text("name", ""), g.word(g.theme.daemons)
	for episode := range oneOf(g, 1, 2, 2, 3) {
		for i := range oneOf(g, 1, 2, 2, 3) {
			g.scenario = append(g.scenario, g.drawActionFailure(episode > 0 && i == 0))
		}
		g.drawEpisode("", g.word(g.theme.work), strings.Fields(g.theme.interferences), false)
	}
	g.drawAftermath()
	return g.scenario
}

func (g *generator) withFailurePolicy(l Line) Line {
	policies := []string{"fence", "standby", "block", "block", "stop", "stop"}
	if l.text("kind", "") == "promotable" {
		policies = append(policies, "demote", "demote", "demote")
	}
	return l.withArg("on-fail", g.maybeOneOf(50, policies...)).
		withArg("on-fail-of", g.maybeOneOf(50, "start", "promote", "demote", "start,promote,demote")).
		withArg("second-monitor", g.maybeOneOf(30, "7s", "25s"))
}

func (g *generator) drawActionFailure(mayWait bool) Line {
	l := Line{Verb: "fail-action"}.withArg("resource", g.anyResource()).
		withArg("action", oneOf(g, g.action(), g.action(), g.action(), g.action(), "reload-agent")).
		withArg("how", oneOf(g, "error", "error", "error", "timeout", "unkillable")).
		withArg("times", g.maybeOneOf(30, "2", "3"))
	if mayWait && g.percent(60) {
		l = l.withArg("healed", "yes")
	}
	return l
}
