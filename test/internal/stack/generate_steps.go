// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "slices"

// An episode has up to three steps. The first sets a condition that does no harm by itself,
// the second gives the cluster work, and the third interferes with that work. A verb that is
// listed twice is drawn twice as often.
var (
	conditions = []string{
		"write", "write", "refresh", "refresh", "cleanup", "clear-history", "maintenance", "step-clock", "fill-disk",
		"fail-action", "break-device", "break-device", "kill", "kill", "crash-loop", "hang",
	}
	changes = []string{
		"move", "move", "ban", "ban", "standby", "standby", "crash-service", "crash-service", "disable", "set",
	}
	outages = []string{
		"power-off", "power-off", "power-off", "partition", "partition", "partition", "partition", "shutdown", "shutdown",
		"shutdown", "shutdown", "fence", "fence", "freeze", "cold-start", "cold-start", "add-node", "remove-node",
	}
	interferences = []string{
		"kill", "kill", "kill", "kill", "kill", "hang", "refresh", "refresh", "write", "shutdown", "shutdown", "power-off",
		"partition", "fence", "move", "ban", "standby", "set", "maintenance",
	}
)

// The provoked table lists the events that usually follow an outage, such as a fencing or
// a join.
var provoked = map[string][]string{
	"power-off":  {"fence", "fence", "start", "join", "merge"},
	"partition":  {"fence", "fence", "stop", "merge"},
	"freeze":     {"fence", "merge"},
	"fence":      {"fence", "join"},
	"cold-start": {"merge", "join", "probe", "start"},
}

// The "some" method picks one or two step verbs from a list, for use in a scenario.
func (g *generator) some(verbs []string) []string {
	first := oneOf(g, verbs...)
	if g.percent(40) {
		return []string{first}
	}
	return []string{first, oneOf(g, verbs...)}
}

func (g *generator) drawSteps() {
	first, second, third := g.some(conditions), g.some(outages), g.some(interferences)
	switch busy := g.has("vm") || g.has("promotable") || g.has("many") || g.has("slow"); {
	case g.percent(25) || busy && g.percent(50):
		second = g.some(changes)
	case g.percent(40):
		second = append(second, oneOf(g, changes...))
	}
	if g.has("ticket") {
		g.scenario = append(g.scenario, Line{Verb: "ticket"})
		third = append(third, "ticket")
	}
	g.resource = g.resources[0].text("name", "")
	if g.percent(30) {
		g.resource = oneOf(g, g.resources...).text("name", "")
	}
	g.daemon = oneOf(g, "crmd", "crmd", "crmd", "crmd", "lrmd", "lrmd",
		"cibd", "cibd", "messagingd", "pengined", "transitiond")
	for episode := range oneOf(g, 1, 2, 2, 3, 3) {
		g.drawEpisode(g.maybe(65, first...), oneOf(g, second...), third, episode > 0 && g.percent(50))
	}
}

func (g *generator) drawEpisode(condition, work string, interferences []string, healed bool) {
	begin := len(g.scenario)
	l := g.drawStep(work, false)
	if condition != "" {
		g.scenario = append(g.scenario, g.drawStep(condition, false))
		l = l.with("after", g.maybe(35, "0s", "20ms", "300ms", "2s"))
	}
	g.scenario = append(g.scenario, l)
	switch opening := &g.scenario[begin]; {
	case healed:
		*opening = opening.with("healed", "yes")
	case g.percent(8):
		*opening = opening.with("after", oneOf(g, "0s", "300ms", "2s", "10s"))
	}
	for i := range oneOf(g, 0, 1, 1, 1, 2) {
		on := ""
		if i == 0 && g.percent(70) {
			on = g.moment(work)
		}
		l := g.drawStep(oneOf(g, interferences...), on != "" || i > 0).with("on", on)
		if on != "" {
			l = l.with("after", g.maybe(75, "2ms", "20ms", "1s", "1s", "1s"))
		} else {
			l = l.with("after", g.maybe(60, "0s", "20ms", "300ms", "2s", "2s", "10s"))
		}
		g.scenario = append(g.scenario, l)
	}
}

// Method moment returns an event for the next step to wait for. It picks an event that
// is likely to follow the given step, and prefers slow actions.
func (g *generator) moment(verb string) string {
	if moments := provoked[verb]; moments != nil {
		return oneOf(g, moments...)
	}
	moments := []string{"start", "stop"}
	for _, r := range g.resources {
		if r.has("copies") {
			moments = append(moments, "queued", "queued", "queued")
		}
		for _, action := range []string{"start", "stop", "promote", "demote", "migrate_to", "migrate_from"} {
			if r.has(action) {
				moments = append(moments, action, action, action)
			}
		}
	}
	if g.has("vm") {
		moments = append(moments, "migrate_to", "migrate_to", "migrate_from")
	}
	if g.has("promotable") {
		moments = append(moments, "demote", "promote")
	}
	return oneOf(g, moments...)
}

// target returns a selector for a machine. If atMoment is true, the selector may name a
// machine that was involved in the last awaited event.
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

// length returns how long a fault lasts. The longest duration exceeds the deadline for
// recovery (G4).
func (g *generator) length() string {
	long := "4m"
	if len(g.others) > 0 || g.has("token") {
		long = "10m"
	}
	return oneOf(g, "500ms", "3s", "8s", "20s", "1m", long, long)
}

func (g *generator) drawStep(verb string, atMoment bool) Line {
	l := Line{Verb: verb}
	switch verb {
	case "kill":
		return l.with("node", g.target(atMoment)).with("daemon", g.anyDaemon()).with("for", g.maybe(25, g.length()))
	case "hang":
		return l.with("node", g.target(atMoment)).with("daemon", g.anyDaemon()).
			with("for", oneOf(g, "500ms", "3s", "10s", "30s"))
	case "crash-loop":
		return l.with("node", g.target(atMoment)).with("daemon", g.anyDaemon()).
			with("lives", g.maybe(50, "20ms", "1s", "10s")).with("down", g.maybe(20, "0s", "5s")).
			with("for", oneOf(g, "5s", "20s", "5m"))
	case "freeze":
		return l.with("node", g.target(atMoment)).with("for", g.length())
	case "power-off", "shutdown":
		l = l.with("node", g.targets(atMoment)).with("for", g.length()).with("disk", g.maybe(4, "empty"))
		return l.with("release", g.given("watchdog", "", "", "first"))
	case "cold-start":
		return l.with("first", oneOf(g, g.machine, g.node())).with("gap", g.maybe(80, "1s", "5s", "30s")).
			with("orderly", g.maybe(50, "yes")).with("empty", g.maybe(15, "1", "2"))
	case "partition":
		return l.with("node", g.targets(atMoment)).with("one-way", g.maybe(40, "yes")).with("for", g.length())
	case "step-clock":
		return l.with("node", g.maybe(50, g.target(atMoment))).with("by", oneOf(g, "-1h", "-1h", "-30s", "30s", "1h"))
	case "fill-disk":
		return l.with("node", g.maybe(50, g.target(atMoment))).with("of", g.maybe(35, "cib")).
			with("for", oneOf(g, "3s", "20s", "1m"))
	case "crash-service":
		return l.with("resource", g.anyResource()).with("sick", g.maybe(30, "yes"))
	case "fail-action":
		return l.with("resource", g.anyResource()).with("action", g.action()).
			with("how", oneOf(g, "error", "error", "error", "timeout", "timeout", "unkillable")).
			with("times", g.maybe(20, "2", "3"))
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
		return l.with("resource", resource).with("node", g.maybe(30, g.target(atMoment))).
			with("for", g.maybe(30, g.length()))
	case "disable":
		return l.with("resource", resource).with("for", g.maybe(80, g.length()))
	case "set":
		return l.with("resource", resource).with("reload", g.maybe(30, "yes"))
	case "ticket":
		return l.with("revoke", g.maybe(60, "yes"))
	}
	return l
}
