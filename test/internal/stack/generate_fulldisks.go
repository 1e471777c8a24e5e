// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"math/rand/v2"
	"time"
)

// GenerateFullDisks returns a scenario in which one of three nodes has a full CIB disk throughout, while the majority
// changes from one pair of nodes to another. A pair that includes that node cannot establish a term, so the merges have
// little evidence of which status section is current.
func GenerateFullDisks(seed uint64) Scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 33)), nodes: 3} //nolint:gosec // a seed must be repeatable
	fencing := oneOf(g, "power", "watchdog", "watchdog", "fabric")
	cluster := Line{Verb: "cluster"}.withArg("nodes", g.nodes).withArg("timing", g.rng.IntN(1000))
	if fencing == "watchdog" {
		cluster = cluster.withArg("fencing", fencing)
	}
	s := Scenario{cluster}
	if fencing == "fabric" {
		s = append(s, Line{Verb: "device"}.withArg("kind", fencing))
	}
	s = append(s,
		Line{Verb: "resource"}.withArg("name", "db").withArg("prefer", g.node()).withArg("stop", "20s"),
		Line{Verb: "fill-disk"}.withArg("node", g.node()).withArg("of", "cib").withArg("for", "40m"))
	for range 1 + g.rng.IntN(2) {
		s = append(s, g.drawChangeOfMajority()...)
	}
	return s
}

// drawChangeOfMajority returns steps in which a witness sees another node go down, and is then away while that node
// returns. In the end, the third node leaves the returned node and joins the witness.
func (g *generator) drawChangeOfMajority() []Line {
	order := g.rng.Perm(g.nodes)
	witness, returning, third := fmt.Sprint("node", order[0]+1), fmt.Sprint("node", order[1]+1), fmt.Sprint("node", order[2]+1)
	step := func(verb, node string, length, after any) Line {
		return Line{Verb: verb}.withArg("node", node).withArg("for", length).withArg("after", after)
	}
	var steps []Line
	if g.percent(40) {
		steps = append(steps, step("shutdown", third, "2m", "30s"))
	}
	steps = append(steps, step(oneOf(g, "shutdown", "shutdown", "power-off"), returning, "90s", "30s"))
	const away = 200 * time.Second
	if g.percent(30) {
		return append(steps, step("freeze", witness, away+oneOf(g, time.Second, 7*time.Second), "45s"), step("partition", returning, "3m", away))
	}
	steps = append(steps, step("partition", witness, "5m", "45s"))
	if g.percent(50) {
		steps = append(steps, Line{Verb: "write"}.withArg("via", witness).withArg("after", "10s"))
	}
	// The third node loses its quorum or its status section just before it changes sides.
	if g.percent(50) {
		steps = append(steps, step("kill", third, "2s", away).withArg("daemon", "cibd"))
	} else {
		steps = append(steps, step("partition", third, oneOf(g, "1s", "3s"), away))
	}
	return append(steps, step("partition", witness+","+third, "3m", oneOf(g, "100ms", "900ms", "2900ms")))
}
