// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"math/rand/v2"
	"slices"
)

// A generator creates one random scenario. It uses swarm testing: each scenario is limited to a few features and a few
// kinds of steps, so that the chosen features and steps interact often.
type generator struct {
	rng       *rand.Rand
	nodes     int
	theme     *theme // nil if the scenario may use any kind of step
	features  []string
	resources []Line
	others    []string // the names of remote nodes and guests
	devices   []string // the names of the fence devices, if the scenario concentrates on fencing
	scenario  Scenario
	// deviceFaults lists the ways in which the fence devices can break, separated by spaces.
	deviceFaults string
	// Most steps of a scenario use the same machine, resource and daemon, so that the steps affect each other.
	machine, resource, daemon string
	// If focused is true, nearly all steps target the machine in the field "machine", and the resources prefer
	// that machine.
	focused bool
}

// Generate returns a random scenario. The same seed always yields the same scenario.
func Generate(seed uint64) Scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 2))} //nolint:gosec // a seed must be repeatable
	g.drawTheme()
	g.focused = g.percent(35)
	count := g.rng.IntN(4) + 1
	if g.theme != nil {
		count = g.rng.IntN(2)
	}
	for range count {
		g.features = append(g.features, oneOf(g, features...))
	}
	if g.percent(15) { // Pick "priority" more often, because it matters only together with other features.
		g.features = append(g.features, "priority")
	}
	g.drawCluster()
	g.drawResources()
	g.drawSteps()
	g.drawAftermath()
	return g.scenario
}

// The features list holds the properties that a configuration can have. A feature that is listed
// twice is drawn twice as often.
var features = []string{
	"slow", "slow", "slow", "promotable", "promotable", "vm", "vm", "remote", "remote", "guest", "clone", "unique",
	"group", "order", "order", "priority", "on-fail", "failure-timeout", "ticket", "limits", "many", "watchdog",
	"watchdog", "no-fencing", "token", "timing", "policy", "plain", "plain",
}

func oneOf[T any](g *generator, choices ...T) T { return choices[g.rng.IntN(len(choices))] }

func (g *generator) percent(p int) bool { return g.rng.IntN(100) < p }

func (g *generator) has(feature string) bool { return slices.Contains(g.features, feature) }

// maybeOneOf returns one of the choices with a probability of p percent, and otherwise "".
func (g *generator) maybeOneOf(p int, choices ...string) string {
	if g.percent(p) {
		return oneOf(g, choices...)
	}
	return ""
}

// oneOfIfFeature returns one of the choices if the scenario has the feature, and otherwise "".
func (g *generator) oneOfIfFeature(feature string, choices ...string) string {
	if g.has(feature) {
		return oneOf(g, choices...)
	}
	return ""
}

func (g *generator) node() string { return fmt.Sprintf("node%d", 1+g.rng.IntN(g.nodes)) }

func (g *generator) drawCluster() {
	g.nodes = oneOf(g, 2, 2, 2, 2, 2, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 4, 5)
	fencing := g.oneOfIfFeature("no-fencing", "none")
	if g.has("watchdog") && !g.has("remote") {
		fencing, g.nodes = "watchdog", max(g.nodes, 3)
		g.features = append(g.features, oneOf(g, "token", "plain"))
	}
	l := Line{Verb: "cluster"}.
		withArg("nodes", g.nodes).
		withArg("timing", g.rng.IntN(1000)).
		withArg("fencing", fencing).
		withArg("token", g.oneOfIfFeature("token", "500ms", "3s", "10s", "10s", "30s")).
		withArg("boot-time", g.maybeOneOf(40, "2s", "5s", "3m")).
		withArg("start-spread", g.maybeOneOf(40, "1s", "3s")).
		withArg("fence-time", g.oneOfIfFeature("timing", "", "3s", "15s")).
		withArg("compute-time", g.oneOfIfFeature("timing", "", "300ms", "2s")).
		withArg("latency", g.oneOfIfFeature("timing", "", "10ms", "30ms")).
		withArg("batch-limit", g.oneOfIfFeature("limits", "", "1", "2", "4")).
		withArg("node-action-limit", g.oneOfIfFeature("limits", "", "", "1", "20")).
		withArg("no-quorum-policy", g.oneOfIfFeature("policy", "", "freeze", "demote", "suicide")).
		withArg("stonith-action", g.oneOfIfFeature("policy", "", "", "off"))
	g.machine = g.node()
	l = l.withArg("small", g.oneOfIfFeature("many", g.machine))
	if g.has("remote") {
		g.others = append(g.others, "far")
	}
	if g.percent(4) {
		l = l.withArg("unplugged", oneOf(g, append(g.others, g.node())...))
	}
	g.scenario = append(g.scenario, l)
	if g.has("remote") {
		g.scenario = append(g.scenario, Line{Verb: "remote"}.withArg("reconnect", g.maybeOneOf(60, "10s", "10s", "60s")))
	}
}

func (g *generator) drawResources() {
	for _, kind := range []string{"promotable", "clone", "unique", "vm"} {
		if g.has(kind) {
			g.addResource(kind, Line{}.withArg("kind", kind))
		}
	}
	if g.has("guest") {
		g.addResource("box", Line{}.withArg("guest", "inner"))
		g.others = append(g.others, "inner")
	}
	if g.has("group") {
		g.addResource("disk", Line{}.withArg("group", "g"))
		g.addResource("app", Line{}.withArg("group", "g"))
	}
	if g.has("many") {
		first := g.maybeOneOf(60, "base")
		if first != "" {
			g.addResource(first, Line{}.withArg("prefer", g.machine))
		}
		g.addResource("job", Line{}.withArg("copies", oneOf(g, 4, 5, 6)).withArg("prefer", g.machine).withArg("after", first))
	}
	if len(g.resources) == 0 || g.has("guest") || g.percent(20) {
		g.addResource("web", Line{})
	}
	if g.has("order") {
		first := oneOf(g, g.resources...).text("name", "")
		g.addResource("ip", Line{}.withArg("after", first).withArg("beside", g.maybeOneOf(60, "yes")))
	}
	g.scenario = append(g.scenario, g.resources...)
}

func (g *generator) addResource(name string, extra Line) {
	l := Line{Verb: "resource"}.withArg("name", name)
	l.Args = append(l.Args, extra.Args...)
	kind := l.text("kind", "")
	actions := []string{"start", "stop"}
	switch kind {
	case "promotable":
		actions = append(actions, "promote", "demote", "demote")
		fallthrough
	case "clone":
		l = l.withArg("notify", g.maybeOneOf(15, "true")).withArg("max", g.maybeOneOf(20, "2"))
	case "vm":
		actions = append(actions, "migrate_to", "migrate_to", "migrate_from")
	}
	switch {
	case l.has("prefer") || kind != "" && kind != "vm":
	case g.focused && len(g.others) == 0:
		l = l.withArg("prefer", g.machine)
	default:
		l = l.withArg("prefer", g.maybeOneOf(75, append(slices.Clone(g.others), g.machine, g.machine, g.node())...))
	}
	l = g.withDurations(l, slices.Compact(actions)).
		withArg("priority", g.oneOfIfFeature("priority", "10", "INFINITY", "INFINITY")).
		withArg("on-fail", g.oneOfIfFeature("on-fail", "", "fence", "fence", "standby", "block", "stop", "ignore")).
		withArg("failure-timeout", g.oneOfIfFeature("failure-timeout", "", "15s", "60s")).
		withArg("migration-threshold", g.oneOfIfFeature("failure-timeout", "", "1", "2")).
		withArg("ticket", g.oneOfIfFeature("ticket", "", "stop", "stop", "fence"))
	g.resources = append(g.resources, l)
}

// withDurations makes some actions of a resource slow, so that steps of the scenario can happen while those
// actions run. Promotions, demotions and migrations are more likely to be slow than other actions, as in real
// clusters.
func (g *generator) withDurations(l Line, actions []string) Line {
	for _, action := range actions {
		heavy := l.has("copies") || action != "start" && action != "stop"
		if g.has("slow") && g.percent(60) || g.percent(20) || heavy && g.percent(50) {
			l = l.withArg(action, oneOf(g, "2s", "10s", "10s", "150s"))
		}
	}
	return l
}
