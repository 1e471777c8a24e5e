// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// This file turns the features of a random scenario into the lines that describe its cluster.

func (g *generator) drawCluster() {
	switch {
	case g.has("three-nodes"):
		g.nodes = 3
	case g.has("majority"):
		g.nodes = oneOf(g, 3, 3, 3, 3, 3, 3, 4, 5)
	default:
		g.nodes = 2
	}
	g.machine = g.node()
	if g.has("remote") {
		g.others = append(g.others, "far")
	}
	l := Line{Verb: "cluster"}.
		withArg("check", "promised").
		withArg("saboteur", g.ifHas("saboteur", "yes")).
		withArg("faults", g.ifHas("faultless", "none")).
		withArg("nodes", g.nodes).
		withArg("qdevice", g.ifHas("quorum-device", "ffsplit")).
		withArg("fencing", g.ifHas("no-fencing", "none")+g.ifHas("watchdog", "watchdog")).
		withArg("evidence", g.ifHas("evidence", "true", "true", "late", "late", "wrong")).
		withArg("unplugged", g.ifHas("unplugged", append([]string{g.node()}, g.others...)...)).
		withArg("small", g.ifHas("many", g.machine)).
		withArg("batch-limit", g.ifHas("limits", "", "1", "2", "4")).
		withArg("node-action-limit", g.ifHas("limits", "", "", "1", "20")).
		withArg("no-quorum-policy", g.ifHas("policy", "", "freeze", "freeze", "demote", "suicide")).
		withArg("stonith-action", g.ifHas("policy", "", "", "off"))
	l = g.withOptions(l, 20, slices.Concat(extraClusterOptions, extraOperationOptions))
	g.scenario = append(g.scenario, g.withTiming(l))
	if g.has("remote") {
		// The cluster keeps trying to connect to a remote node that it has cut off from storage. With a short interval,
		// these attempts would exceed maxTransitions.
		interval := cmp.Or(g.ifHas("fabric", "60s"), g.word("10s 10s 60s"))
		g.scenario = append(g.scenario, Line{Verb: "remote"}.withArg("reconnect", g.maybeOneOf(60, interval)))
	}
}

func (g *generator) withTiming(l Line) Line {
	return l.withArg("timing", g.below(1000)).
		withArg("token", cmp.Or(g.ifHas("evidence", "3s", "10s", "30s"), g.ifHas("token", "500ms", "3s", "10s", "10s", "30s"))).
		// A late device answers some time after it has acted, so its target can boot, rejoin and fail again meanwhile.
		withArg("fence-lag", g.ifHas("late-devices", "1s", "5s", "5s", "10s", "10s", "30s", "30s", "50s")).
		withArg("boot-time", cmp.Or(g.ifHas("late-devices", "2s", "5s", "20s"), g.maybeOneOf(40, "2s", "5s", "3m"))).
		withArg("start-spread", g.maybeOneOf(40, "1s", "3s")).
		withArg("fence-time", g.ifHas("timing", "", "3s", "15s")).
		withArg("compute-time", cmp.Or(g.ifHas("races", "300ms", "1s", "2s", "4s"), g.ifHas("timing", "", "300ms", "2s"))).
		withArg("latency", g.ifHas("timing", "", "10ms", "30ms"))
}

// layouts holds the fence devices for each kind of fencing. A layout lists the fencing levels, separated by spaces. A
// level lists the kinds of its devices, separated by commas.
var layouts = map[string][]string{
	"power":        {"switch"},
	"levels":       {"strips", "strips switch", "switch strips"},
	"sbd":          {"sbd"},
	"fabric":       {"fabric", "fabric", "fabric", "fabric,switch", "fabric strips", "switch fabric"},
	"reservations": {"reservation", "reservation", "reservation", "reservation,switch", "reservation switch", "strips reservation"},
}

func (g *generator) drawDevices() {
	layout := ""
	for _, f := range g.features {
		if choices := layouts[f]; choices != nil {
			layout = oneOf(g, choices...)
		}
	}
	for i, level := range strings.Fields(layout) {
		for kind := range strings.SplitSeq(level, ",") {
			l := Line{Verb: "device"}.withArg("kind", kind).withArg("level", i+1)
			if kind != "sbd" {
				l = l.withArg("time", g.maybeOneOf(30, "2s", "2s", "8s", "20s")).withArg("delay", g.maybeOneOf(15, "5s", "15s", "30s"))
			}
			if kind == "fabric" {
				l = l.withArg("paths", g.maybeOneOf(40, "2"))
			}
			g.scenario = append(g.scenario, l)
		}
	}
	for _, d := range readConfig(g.scenario).devices {
		g.devices = append(g.devices, d.name)
	}
}

// drawResources adds the resources. Most steps concern the one that comes first.
func (g *generator) drawResources() {
	if g.has("guest") {
		g.addResource("box", Line{}.withArg("guest", "inner").withArg("kind", g.ifHas("migration", "", "vm")))
		g.others = append(g.others, "inner")
	}
	if g.has("migration") {
		g.addVirtualMachine()
	}
	if g.has("bundle") {
		g.scenario = append(g.scenario, Line{Verb: "bundle"}.withArg("name", "pod").withArg("replicas", oneOf(g, 1, 2)))
		g.addResource("inside", Line{}.withArg("bundle", "pod").withArg("kind", g.ifHas("promotion", "", "promotable")))
	}
	for _, r := range []Arg{{"promotion", "promotable"}, {"clone", "clone"}, {"unique", "unique"}} {
		if g.has(r.Name) {
			g.addResource(r.Value, Line{}.withArg("kind", r.Value))
		}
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
	if len(g.resources) == 0 || len(g.others) > 0 || g.percent(20) {
		g.addResource("web", Line{})
	}
	if first := oneOf(g, g.resources...); g.has("order") && !first.has("bundle") {
		g.addResource("ip", Line{}.withArg("after", first.text("name", "")).withArg("beside", g.maybeOneOf(60, "yes")))
	}
}

// addVirtualMachine adds a resource that migrates, which may have a prerequisite.
func (g *generator) addVirtualMachine() {
	l := Line{}.withArg("kind", "vm").withArg("pull", g.maybeOneOf(20, "yes"))
	if !g.percent(30) {
		g.addResource("vm", l)
		return
	}
	g.addResource("fs", Line{}.withArg("kind", oneOf(g, "", "vm", "clone", "clone")))
	g.addResource("vm", l.withArg("after", "fs").withArg("beside", g.maybeOneOf(60, "yes")))
	slices.Reverse(g.resources[len(g.resources)-2:])
}

func (g *generator) addResource(name string, extra Line) {
	l := Line{Verb: "resource"}.withArg("name", name)
	l.Args = append(l.Args, extra.Args...)
	kind := l.text("kind", "")
	isCloned := kind != "" && kind != "vm"
	switch {
	case l.has("prefer") || l.has("bundle"):
	case isCloned:
		l = g.withOptions(l, 40, extraCloneOptions).withArg("notify", g.maybeOneOf(15, "true"))
		if kind != "unique" {
			l = l.withArg("max", g.maybeOneOf(20, "2"))
		}
	case g.has("focused") && len(g.others) == 0:
		l = l.withArg("prefer", g.machine)
	default:
		l = l.withArg("prefer", g.maybeOneOf(75, append(slices.Clone(g.others), g.machine, g.machine, g.node())...))
	}
	l = g.withFailurePolicy(g.withDurations(g.withOptions(l, 50, extraPrimitiveOptions))).
		withArg("priority", g.ifHas("priority", "10", "INFINITY", "INFINITY")).
		withArg("degraded", g.ifHas("degraded", "yes"))
	if !l.has("bundle") {
		l = l.withArg("ticket", g.ifHas("ticket", "", "stop", "stop", "fence"))
	}
	if g.has("start-delay") && g.percent(75) { // Faults then arrive after an operation is requested and before it runs.
		l = l.withArg("start-delay", g.word("1s 4s 15s")).withArg("start-delay-of",
			g.word("monitor monitor start start monitor,start start,promote stop,demote migrate_to,migrate_from,start"))
	}
	g.resources, g.scenario = append(g.resources, l), append(g.scenario, l)
}

func (g *generator) withFailurePolicy(l Line) Line {
	l = l.withArg("failure-timeout", g.ifHas("failure-timeout", "", "15s", "60s")).
		withArg("migration-threshold", g.ifHas("failure-timeout", "", "1", "2"))
	if !g.has("on-fail") {
		return l
	}
	policies := "fence fence standby block block stop stop ignore"
	if l.text("kind", "") == "promotable" {
		policies += " demote demote demote"
	}
	l = l.withArg("on-fail", g.maybeOneOf(70, g.word(policies))).withArg("second-monitor", g.maybeOneOf(20, "7s", "25s"))
	if l.text("on-fail", "") == "ignore" {
		return l
	}
	return l.withArg("on-fail-of", g.maybeOneOf(40, "start", "promote", "demote", "start,promote,demote"))
}

// withDurations makes some actions of a resource slow, so that steps can happen while those actions run. Promotions,
// demotions and migrations are more likely to be slow than other actions, as in real clusters. With the feature "races",
// an action takes about as long as a scheduler run.
func (g *generator) withDurations(l Line) Line {
	actions := map[string]string{"promotable": " promote demote", "vm": " migrate_to migrate_from"}[l.text("kind", "")]
	for action := range strings.FieldsSeq("start stop" + actions) {
		isHeavy := l.has("copies") || action != "start" && action != "stop"
		switch {
		case g.has("races"):
			l = l.withArg(action, g.maybeOneOf(50, g.upTo(3*time.Second).String()))
		case g.has("slow") && g.percent(60) || g.percent(20) || isHeavy && g.percent(50):
			l = l.withArg(action, g.word("2s 2s 5s 10s 10s 25s 150s"))
		}
	}
	return l
}

// deletableResources returns the names of the resources that a scenario may delete. It omits
// resources that have an ordering constraint, a group, a ticket or a guest node. Deleting a
// resource ends those relationships, but the checkers would keep enforcing them.
func deletableResources(c *config) []string {
	var names []string
	for _, r := range c.resources {
		hasDependent := slices.ContainsFunc(c.resources, func(o *resource) bool { return o.first == r })
		if !hasDependent && r.first == nil && r.group+r.guest+r.bundle == "" && !r.line.has("ticket") {
			names = append(names, r.name)
		}
	}
	return names
}
