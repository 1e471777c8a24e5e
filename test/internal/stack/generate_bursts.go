// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"math/rand/v2"
	"slices"
	"time"
)

// burstTheme holds the features and steps of the scenarios that [GenerateBursts] creates.
var burstTheme = theme{
	features: "vm vm promotable promotable remote guest clone unique group group order order order limits watchdog",
	daemons:  "crmd lrmd cibd pengined transitiond",
	work:     "move move move ban ban standby standby disable disable disable refresh cleanup set set crash-service crash-service",
}

// GenerateBursts returns a scenario in which everyday commands follow each other closely. The actions are short and
// the scheduler is slow, so that many actions begin and end during a scheduler run. The other generators rarely
// produce that race. No step is a reason to fence a node, so every fencing counts as a violation.
func GenerateBursts(seed uint64) Scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 20)), theme: &burstTheme} //nolint:gosec // a seed must be repeatable
	g.drawBursts(true)
	return g.scenario
}

// GenerateFaultyBursts is like [GenerateBursts], but mixes faults into the commands. It also uses storage fencing and
// the less common settings of [GenerateOptions].
func GenerateFaultyBursts(seed uint64) Scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 21)), theme: &burstTheme} //nolint:gosec // a seed must be repeatable
	g.drawBursts(false)
	g.addOptions(g.scenario)
	return g.scenario
}

func (g *generator) drawBursts(isFaultless bool) {
	for range 2 + g.rng.IntN(4) {
		g.features = append(g.features, g.word(g.theme.features))
	}
	g.drawCluster()
	if isFaultless {
		g.scenario[0] = g.scenario[0].withArg("faults", "none")
	} else if !g.scenario[0].has("fencing") && !g.has("remote") && !g.has("guest") && g.percent(70) {
		g.drawDevices()
	}
	g.drawResources()
	for i, l := range g.scenario {
		switch l.Verb {
		case "cluster":
			g.scenario[i] = l.without("unplugged", "boot-time").withArg("compute-time", oneOf(g, "300ms", "1s", "2s", "4s"))
		case "resource":
			g.scenario[i] = g.withShortDurations(l)
		}
	}
	for range 1 + g.rng.IntN(3) {
		g.drawBurst(isFaultless)
	}
}

// drawBurst adds a series of commands. At most one of them is a shutdown or starts maintenance mode. Overlapping
// shutdowns can cost the quorum, and a shutdown in maintenance mode leaves resources behind. Both justify a fencing.
func (g *generator) drawBurst(isFaultless bool) {
	count := 2 + g.rng.IntN(6)
	special := g.rng.IntN(count)
	for i := range count {
		verb := g.word(g.theme.work)
		if i == special {
			verb = oneOf(g, "shutdown", "shutdown", "shutdown", "maintenance", verb)
		}
		if l := g.drawBurstStep(verb); i == 0 {
			g.scenario = append(g.scenario, l.withArg("healed", "yes"))
		} else {
			g.scenario = append(g.scenario, l.withArg("after", g.upTo(4*time.Second)))
		}
		if !isFaultless && g.percent(20) {
			g.scenario = append(g.scenario, g.drawBriefFault().withArg("after", g.upTo(3*time.Second)))
		}
	}
}

func (g *generator) drawBriefFault() Line {
	g.daemon = "crmd"
	l := g.drawStep(g.word("kill kill kill fail-action fail-action power-off partition fence"), false).without("for", "disk")
	if l.Verb == "power-off" || l.Verb == "partition" {
		return l.withArg("for", g.upTo(20*time.Second))
	}
	return l
}

// withShortDurations returns a resource line whose actions take about as long as a scheduler run.
func (g *generator) withShortDurations(l Line) Line {
	actions := []string{"start", "stop", "promote", "demote", "migrate_to", "migrate_from"}
	l = l.without(actions...)
	for _, action := range actions {
		if g.percent(50) {
			l = l.withArg(action, g.upTo(3*time.Second))
		}
	}
	return l
}

func (g *generator) drawBurstStep(verb string) Line {
	g.resource = oneOf(g, g.resources...).text("name", "")
	l := g.drawRoutineStep(verb)
	if l.Verb == "shutdown" {
		l = l.without("node").withArg("node", g.pickTarget(false))
	} else if l.has("for") {
		l = l.without("for").withArg("for", g.upTo(8*time.Second))
	}
	return l
}

// upTo returns a random, positive duration that is a multiple of 10 ms.
func (g *generator) upTo(limit time.Duration) time.Duration {
	const unit = 10 * time.Millisecond
	return unit * time.Duration(1+g.rng.Int64N(int64(limit/unit)))
}

// without returns a copy of the line that lacks the named arguments.
func (l Line) without(names ...string) Line {
	l.Args = slices.DeleteFunc(slices.Clone(l.Args), func(a Arg) bool { return slices.Contains(names, a.Name) })
	return l
}
