// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"math/rand/v2"
	"slices"
)

// A generator draws one scenario. It uses swarm testing: each scenario has only a few
// features and a few kinds of steps, so that they interact often.
type generator struct {
	rng       *rand.Rand
	nodes     int
	features  []string
	resources []Line
	others    []string // the names of remote nodes and guests
	scenario  Scenario
	// A scenario has a favorite machine, resource and daemon, which most of its steps use.
	machine, resource, daemon string
}

// Generate returns the scenario of a seed.
func Generate(seed uint64) Scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 2))} //nolint:gosec // a seed must be repeatable
	for range g.rng.IntN(4) + 1 {
		g.features = append(g.features, oneOf(g, features...))
	}
	g.drawCluster()
	g.drawResources()
	g.drawSteps()
	return g.scenario
}

// features are the properties that a configuration can have. A feature that is listed twice is drawn twice
// as often.
var features = []string{
	"slow", "slow", "slow", "promotable", "promotable", "vm", "vm", "remote", "remote", "guest", "clone", "unique",
	"group", "order", "order", "priority", "on-fail", "failure-timeout", "ticket", "limits", "many", "watchdog",
	"watchdog", "no-fencing", "no-fencing", "token", "timing", "policy", "plain", "plain",
}

func oneOf[T any](g *generator, choices ...T) T { return choices[g.rng.IntN(len(choices))] }

func (g *generator) percent(p int) bool { return g.rng.IntN(100) < p }

func (g *generator) has(feature string) bool { return slices.Contains(g.features, feature) }

// maybe returns one of the choices with a probability of p percent, and otherwise "".
func (g *generator) maybe(p int, choices ...string) string {
	if g.percent(p) {
		return oneOf(g, choices...)
	}
	return ""
}

// given returns one of the choices if the scenario has the feature, and otherwise "".
func (g *generator) given(feature string, choices ...string) string {
	if g.has(feature) {
		return oneOf(g, choices...)
	}
	return ""
}

func (g *generator) node() string { return fmt.Sprintf("node%d", 1+g.rng.IntN(g.nodes)) }

func (g *generator) drawCluster() {
	g.nodes = oneOf(g, 2, 2, 2, 2, 2, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 4, 5)
	fencing := g.given("no-fencing", "none")
	if g.has("watchdog") && !g.has("remote") {
		fencing, g.nodes = "watchdog", max(g.nodes, 3)
		g.features = append(g.features, oneOf(g, "token", "plain"))
	}
	l := Line{Verb: "cluster"}.
		with("nodes", g.nodes).
		with("timing", g.rng.IntN(1000)).
		with("fencing", fencing).
		with("token", g.given("token", "500ms", "3s", "10s", "10s", "30s")).
		with("boot-time", g.maybe(40, "2s", "5s", "3m")).
		with("start-spread", g.maybe(40, "1s", "3s")).
		with("fence-time", g.given("timing", "", "3s", "15s")).
		with("compute-time", g.given("timing", "", "300ms", "2s")).
		with("latency", g.given("timing", "", "10ms", "30ms")).
		with("batch-limit", g.given("limits", "", "1", "2", "4")).
		with("node-action-limit", g.given("limits", "", "", "1", "20")).
		with("no-quorum-policy", g.given("policy", "", "freeze", "demote", "suicide")).
		with("stonith-action", g.given("policy", "", "", "off"))
	g.machine = g.node()
	l = l.with("small", g.given("many", g.machine))
	if g.has("remote") {
		g.others = append(g.others, "far")
	}
	if g.percent(4) {
		l = l.with("unplugged", oneOf(g, append(g.others, g.node())...))
	}
	g.scenario = append(g.scenario, l)
	if g.has("remote") {
		g.scenario = append(g.scenario, Line{Verb: "remote"}.with("reconnect", g.maybe(60, "10s", "10s", "60s")))
	}
}

func (g *generator) drawResources() {
	for _, kind := range []string{"promotable", "clone", "unique", "vm"} {
		if g.has(kind) {
			g.addResource(kind, Line{}.with("kind", kind))
		}
	}
	if g.has("guest") {
		g.addResource("box", Line{}.with("guest", "inner"))
		g.others = append(g.others, "inner")
	}
	if g.has("group") {
		g.addResource("disk", Line{}.with("group", "g"))
		g.addResource("app", Line{}.with("group", "g"))
	}
	if g.has("many") {
		first := g.maybe(60, "base")
		if first != "" {
			g.addResource(first, Line{}.with("prefer", g.machine))
		}
		g.addResource("job", Line{}.with("copies", oneOf(g, 4, 5, 6)).with("prefer", g.machine).with("after", first))
	}
	if len(g.resources) == 0 || g.has("guest") || g.percent(20) {
		g.addResource("web", Line{})
	}
	if g.has("order") {
		first := oneOf(g, g.resources...).text("name", "")
		g.addResource("ip", Line{}.with("after", first).with("beside", g.maybe(60, "yes")))
	}
	g.scenario = append(g.scenario, g.resources...)
}

func (g *generator) addResource(name string, extra Line) {
	l := Line{Verb: "resource"}.with("name", name)
	l.Args = append(l.Args, extra.Args...)
	kind := l.text("kind", "")
	actions := []string{"start", "stop"}
	switch kind {
	case "promotable":
		actions = append(actions, "promote", "demote", "demote")
		fallthrough
	case "clone":
		l = l.with("notify", g.maybe(15, "true")).with("max", g.maybe(20, "2"))
	case "vm":
		actions = append(actions, "migrate_to", "migrate_to", "migrate_from")
	}
	if !l.has("prefer") && (kind == "" || kind == "vm") {
		l = l.with("prefer", g.maybe(75, append(slices.Clone(g.others), g.machine, g.machine, g.node())...))
	}
	for _, action := range slices.Compact(actions) {
		if g.has("slow") && g.percent(60) || g.percent(20) || l.has("copies") && g.percent(50) {
			l = l.with(action, oneOf(g, "2s", "10s", "10s", "150s"))
		}
	}
	l = l.with("priority", g.given("priority", "10", "INFINITY", "INFINITY")).
		with("on-fail", g.given("on-fail", "", "fence", "fence", "standby", "block", "stop", "ignore")).
		with("failure-timeout", g.given("failure-timeout", "", "15s", "60s")).
		with("migration-threshold", g.given("failure-timeout", "", "1", "2")).
		with("ticket", g.given("ticket", "", "stop", "stop", "fence"))
	g.resources = append(g.resources, l)
}
