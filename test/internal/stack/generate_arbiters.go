// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"math/rand/v2"
	"slices"
)

// GenerateSBD takes a scenario from [Generate] and makes SBD its fence device. Some nodes lose the SBD disk for a while.
func GenerateSBD(seed uint64) Scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 42))} //nolint:gosec // a seed must be repeatable
	s := g.drawUntil(func(c *config) bool { return c.fencing == "device" && len(c.remotes) == 0 })
	if g.percent(40) {
		s = g.withStep(s, Line{Verb: "lose-sbd"}.withArg("node", g.word("all dc node1")).withArg("for", g.word("3s 20s 1m")))
	}
	return slices.Insert(s, 1, Line{Verb: "device"}.withArg("kind", "sbd"))
}

// GenerateQuorumDevice takes a scenario with two nodes from [Generate] and adds a quorum device. Sometimes the
// arbitration server fails, or a node cannot reach it.
func GenerateQuorumDevice(seed uint64) Scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 43))} //nolint:gosec // a seed must be repeatable
	s := g.drawUntil(func(c *config) bool { return c.nodes == 2 && c.fencing == "device" })
	s[0] = s[0].withArg("qdevice", "ffsplit")
	if g.percent(40) {
		l := oneOf(g, Line{Verb: "kill-arbiter"}, Line{Verb: "cut-arbiter"}.withArg("node", g.word("dc node1 node2")))
		s = g.withStep(s, l.withArg("for", g.word("3s 20s 1m")))
	}
	return s
}

// drawUntil returns a scenario from [Generate] whose cluster is suitable, and whose set of nodes does not change.
func (g *generator) drawUntil(isSuitable func(*config) bool) Scenario {
	changesNodes := func(l Line) bool { return l.Verb == "add-node" || l.Verb == "remove-node" }
	for {
		if s := Generate(g.rng.Uint64()); isSuitable(readConfig(s)) && !slices.ContainsFunc(s, changesNodes) {
			return s
		}
	}
}
