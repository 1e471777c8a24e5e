// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "slices"

// faultVerbs and adminVerbs are the kinds of steps. A verb that is listed twice is drawn twice
// as often.
var (
	faultVerbs = []string{
		"kill", "kill", "kill", "kill", "kill", "hang", "crash-loop", "freeze", "power-off", "power-off", "shutdown",
		"shutdown", "shutdown", "cold-start", "partition", "partition", "partition", "step-clock", "fill-disk",
		"crash-service", "crash-service", "crash-service", "fail-action", "break-device", "break-device",
	}
	adminVerbs = []string{
		"write", "write", "refresh", "refresh", "refresh", "cleanup", "clear-history", "fence", "fence", "maintenance",
		"standby", "standby", "move", "move", "move", "ban", "ban", "disable", "set", "add-node", "remove-node",
	}
)

// provoked lists what usually follows a step, and so what the next step can wait for.
var provoked = map[string][]string{
	"move": nil, "ban": nil, "standby": nil, "disable": nil, "set": nil, "crash-service": nil, "shutdown": nil,
	"refresh":    {"probe"},
	"cleanup":    {"probe"},
	"power-off":  {"fence", "fence", "start", "join", "merge"},
	"partition":  {"fence", "fence", "stop", "merge"},
	"freeze":     {"fence", "merge"},
	"fence":      {"fence", "join"},
	"cold-start": {"merge", "join", "probe", "start"},
}

func (g *generator) drawSteps() {
	var verbs []string
	for range 1 + g.rng.IntN(3) {
		verbs = append(verbs, oneOf(g, faultVerbs...))
	}
	for range 1 + g.rng.IntN(2) {
		verbs = append(verbs, oneOf(g, adminVerbs...))
	}
	if g.has("vm") || g.has("promotable") || g.has("many") {
		verbs = append(verbs, oneOf(g, "move", "ban", "standby"))
	}
	if g.has("ticket") {
		g.scenario = append(g.scenario, Line{Verb: "ticket"})
		verbs = append(verbs, "ticket")
	}
	g.resource = g.resources[0].text("name", "")
	if g.percent(40) {
		g.resource = oneOf(g, g.resources...).text("name", "")
	}
	g.daemon = oneOf(g, "crmd", "crmd", "crmd", "lrmd", "lrmd", "cibd", "cibd", "messagingd", "pengined", "transitiond")
	previous := ""
	for range 2 + g.rng.IntN(6) {
		verb := oneOf(g, verbs...)
		on := g.moment(previous)
		l := g.drawStep(verb, on != "").with("on", on)
		switch {
		case on != "":
			l = l.with("after", g.maybe(60, "2ms", "20ms", "1s", "1s"))
		case previous != "" && g.percent(35) || g.percent(3):
			l = l.with("after", oneOf(g, "0s", "20ms", "300ms", "2s", "10s", "40s"))
		}
		g.scenario = append(g.scenario, l)
		previous = verb
	}
}

// moment returns the moment that a step waits for after the previous step, or "".
func (g *generator) moment(previous string) string {
	moments, provokes := provoked[previous]
	if !provokes || g.percent(50) {
		return ""
	}
	if moments == nil {
		moments = []string{"start", "stop"}
		if g.has("vm") {
			moments = append(moments, "migrate_to", "migrate_to", "migrate_to", "migrate_from")
		}
		if g.has("promotable") {
			moments = append(moments, "demote", "demote", "promote")
		}
		if g.has("many") {
			moments = append(moments, "queued", "queued")
		}
	}
	return oneOf(g, moments...)
}

// target returns a selector of a machine. atMoment allows the machines of the last moment.
func (g *generator) target(atMoment bool) string {
	switch {
	case atMoment && g.percent(70):
		return oneOf(g, "it", "peer", "dc")
	case len(g.others) > 0 && g.percent(35):
		return oneOf(g, g.others...)
	}
	return oneOf(g, g.machine, g.machine, g.node(), "dc", "host:"+g.resource, "host:"+g.resource)
}

// targets returns a list of selectors that usually has one entry.
func (g *generator) targets(atMoment bool) string {
	first := g.target(atMoment)
	switch {
	case slices.Contains(g.others, first) && g.percent(40):
		return "host:" + first + "," + first
	case g.percent(12):
		return first + "," + g.target(false)
	}
	return first
}

func (g *generator) anyResource() string {
	if g.percent(75) {
		return g.resource
	}
	return oneOf(g, g.resources...).text("name", "")
}

func (g *generator) anyDaemon() string {
	if g.percent(75) {
		return g.daemon
	}
	return oneOf(g, daemonNames...)
}

func (g *generator) length() string { return oneOf(g, "500ms", "3s", "8s", "20s", "1m", "10m", "10m") }

func (g *generator) drawStep(verb string, atMoment bool) Line {
	l := Line{Verb: verb}
	switch verb {
	case "kill":
		return l.with("node", g.target(atMoment)).with("daemon", g.anyDaemon()).with("for", g.maybe(25, g.length()))
	case "hang":
		return l.with("node", g.target(atMoment)).with("daemon", g.anyDaemon()).with("for", oneOf(g, "500ms", "3s", "10s", "30s"))
	case "crash-loop":
		return l.with("node", g.target(atMoment)).with("daemon", g.anyDaemon()).
			with("lives", oneOf(g, "500ms", "2s", "2s", "10s")).with("for", oneOf(g, "5s", "20s", "5m"))
	case "freeze":
		return l.with("node", g.target(atMoment)).with("for", g.length())
	case "power-off", "shutdown":
		l = l.with("node", g.targets(atMoment)).with("for", g.length()).with("disk", g.maybe(8, "empty"))
		return l.with("release", g.given("watchdog", "", "", "first"))
	case "cold-start":
		return l.with("first", oneOf(g, g.machine, g.node())).with("gap", g.maybe(80, "1s", "5s", "30s")).
			with("orderly", g.maybe(50, "yes")).with("empty", g.maybe(25, "1", "2"))
	case "partition":
		return l.with("node", g.targets(atMoment)).with("one-way", g.maybe(35, "yes")).with("for", g.length())
	case "step-clock":
		return l.with("node", g.maybe(50, g.target(atMoment))).with("by", oneOf(g, "-1h", "-1h", "-30s", "30s", "1h"))
	case "fill-disk":
		return l.with("node", g.maybe(50, g.target(atMoment))).with("of", g.maybe(35, "cib")).with("for", oneOf(g, "3s", "20s", "1m"))
	case "crash-service":
		return l.with("resource", g.anyResource()).with("sick", g.maybe(30, "yes"))
	case "fail-action":
		return l.with("resource", g.anyResource()).with("action", g.action()).
			with("how", oneOf(g, "error", "error", "timeout", "unkillable")).with("times", g.maybe(20, "2", "3"))
	case "break-device":
		return l.with("how", oneOf(g, "fails", "fails", "hangs", "hangs", "lies")).with("for", oneOf(g, "20s", "1m", "3m"))
	}
	return g.drawCommand(l, atMoment).with("via", g.maybe(50, g.machine, g.node()))
}

func (g *generator) action() string {
	actions := []string{"start", "start", "stop", "stop", "monitor", "probe"}
	if g.has("promotable") {
		actions = append(actions, "promote", "demote")
	}
	if g.has("vm") {
		actions = append(actions, "migrate_to", "migrate_from")
	}
	return oneOf(g, actions...)
}

func (g *generator) drawCommand(l Line, atMoment bool) Line {
	resource := g.anyResource()
	if atMoment && g.percent(50) {
		resource = "it"
	}
	switch l.Verb {
	case "write":
		return l.with("times", g.maybe(50, "2", "5"))
	case "refresh", "cleanup":
		return l.with("resource", g.maybe(50, resource)).with("node", g.maybe(25, g.target(atMoment)))
	case "fence", "remove-node":
		return l.with("node", g.target(atMoment))
	case "maintenance":
		return l.with("for", oneOf(g, "3s", "20s", "1m"))
	case "standby":
		return l.with("node", g.target(atMoment)).with("for", g.maybe(60, g.length()))
	case "move":
		return l.with("resource", resource).with("to", oneOf(g, g.node(), g.node(), g.target(atMoment)))
	case "ban":
		return l.with("resource", resource).with("node", g.maybe(30, g.target(atMoment))).with("for", g.maybe(30, g.length()))
	case "disable":
		return l.with("resource", resource).with("for", g.maybe(80, g.length()))
	case "set":
		return l.with("resource", resource).with("reload", g.maybe(30, "yes"))
	case "ticket":
		return l.with("revoke", g.maybe(60, "yes"))
	}
	return l
}
