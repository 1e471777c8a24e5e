// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"cmp"
	"slices"
)

// featureVerbs lists the steps that a feature mixes into those of the theme.
var featureVerbs = map[string]string{
	"maintenance":     "maintenance unmanage unmanage",
	"restarts":        "restart-lrmd",
	"deletion":        "delete",
	"ticket":          "ticket",
	"failing-devices": "break-device",
	"lying-devices":   "break-device",
	"sbd":             "lose-sbd",
	"quorum-device":   "kill-arbiter cut-arbiter",
}

// eventsAfterOutage lists, for each kind of outage, the events that usually follow it, such as a
// fencing or a join.
var eventsAfterOutage = map[string]string{
	"power-off":  "fence fence switched switched start join merge",
	"partition":  "fence fence switched switched stop merge",
	"freeze":     "fence switched merge",
	"fence":      "fence switched join",
	"cold-start": "merge join probe start",
}

// pickVerb returns a verb from the list, or sometimes one that belongs to a feature.
func (g *generator) pickVerb(list string) string {
	if verbs := featureVerbs[oneOf(g, g.features...)]; verbs != "" {
		return g.word(verbs)
	}
	return g.word(list)
}

// drawEpisode adds up to three parts: a condition that is harmless by itself, work for the cluster, and steps that
// interfere with that work.
func (g *generator) drawEpisode() {
	work := g.word(g.theme.work)
	l := g.drawStep(work, false)
	if g.percent(65) {
		condition := g.pickVerb(g.theme.conditions)
		g.add(g.drawStep(condition, false))
		soon := 35
		if slices.Contains([]string{"kill", "hang", "crash-loop"}, condition) {
			soon = 70 // Run this step soon, while the previous step's fault is still active.
		}
		l = l.withArg("after", g.maybeOneOf(soon, "0s", "20ms", "300ms", "2s"))
	}
	g.add(l)
	g.drawInterferences(work)
}

// drawInterferences generates the steps that disturb the cluster while it is busy. The first step
// usually waits for an event such as the start of an agent. The other steps follow quickly, while the
// cluster is still busy.
func (g *generator) drawInterferences(work string) {
	on := ""
	if g.percent(70) {
		on = g.pickMoment(work)
	}
	for i := range oneOf(g, 0, 0, 1, 1, 1, 2, 2, 3) {
		l := g.drawStep(g.pickVerb(g.theme.interferences), on != "")
		switch {
		case on == "":
			l = l.withArg("after", g.maybeOneOf(60, "0s", "20ms", "300ms", "2s", "2s", "10s"))
		case i == 0:
			l = l.withArg("on", on).withArg("after", g.maybeOneOf(75, "2ms", "20ms", "1s", "1s", "1s", "3s", "7s"))
		default:
			l = l.withArg("after", oneOf(g, "20ms", "300ms", "1s", "2s", "10s"))
		}
		g.add(l)
	}
}

// pickMoment returns an event for the next step to wait for. It picks an event that
// is likely to follow the given step, and prefers slow actions.
func (g *generator) pickMoment(verb string) string {
	isOutage := eventsAfterOutage[verb] != ""
	switch {
	case (g.has("fabric") || g.has("reservations")) && (isOutage || verb == "shutdown") && g.percent(40):
		return "unfence"
	case isOutage:
		return g.word(eventsAfterOutage[verb])
	case verb == "shutdown" && g.percent(30):
		return "join"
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
	if g.has("migration") {
		moments = append(moments, "migrate_to", "migrate_to", "migrate_from")
	}
	if g.has("promotion") {
		moments = append(moments, "demote", "promote")
	}
	return oneOf(g, moments...)
}

// pickTarget returns a random machine selector, such as "dc" or "host:RESOURCE". The argument atMoment is true if
// the selector is for a step that waits for an event. In that case, the selector can also refer to a machine that
// is involved in the event.
func (g *generator) pickTarget(atMoment bool) string {
	switch {
	case atMoment && g.percent(70):
		return oneOf(g, "it", "peer", "dc")
	case len(g.others) > 0 && g.percent(35):
		return oneOf(g, g.others...)
	case g.has("focused") && g.percent(85):
		return g.machine
	}
	return oneOf(g, g.machine, g.machine, g.node(), "dc", "host:"+g.resource, "host:"+g.resource)
}

// pickTargets returns a comma-separated list of machine selectors. The list usually has only one
// entry.
func (g *generator) pickTargets(atMoment bool) string {
	first := g.pickTarget(atMoment)
	switch {
	case slices.Contains(g.others, first) && g.percent(40):
		return "host:" + first + "," + first
	case g.percent(12):
		return first + "," + g.pickTarget(false)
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
	return g.word(g.theme.daemons)
}

// pickDuration returns a random duration for a fault. The longest possible duration exceeds the time that
// guarantee G4 allows for a recovery.
func (g *generator) pickDuration() string {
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
		return l.withArg("node", g.pickTarget(atMoment)).withArg("daemon", g.anyDaemon()).withArg("for", g.maybeOneOf(25, g.pickDuration()))
	case "hang":
		return l.withArg("node", g.pickTarget(atMoment)).withArg("daemon", g.anyDaemon()).
			withArg("for", oneOf(g, "500ms", "2500ms", "3s", "7s", "10s", "13s", "19s", "30s"))
	case "crash-loop":
		l = l.withArg("node", g.pickTarget(atMoment)).withArg("daemon", g.anyDaemon()).
			withArg("lives", g.maybeOneOf(50, "20ms", "1s", "10s")).withArg("down", g.maybeOneOf(20, "0s", "5s"))
		if l.text("down", "") == "0s" { // Thousands of restarts would take a minute to simulate.
			return l.withArg("for", oneOf(g, "5s", "20s", "20s"))
		}
		return l.withArg("for", oneOf(g, "5s", "20s", "5m"))
	case "freeze":
		return l.withArg("node", g.pickTarget(atMoment)).withArg("for", g.pickDuration())
	case "power-off", "shutdown":
		return l.withArg("node", g.pickTargets(atMoment)).withArg("for", g.pickDuration()).withArg("disk", g.maybeOneOf(4, "empty"))
	case "cold-start":
		return l.withArg("first", oneOf(g, g.machine, g.node())).withArg("gap", g.maybeOneOf(80, "1s", "5s", "30s")).
			withArg("orderly", g.maybeOneOf(50, "yes")).withArg("empty", g.maybeOneOf(25, "1", "2"))
	case "partition":
		return l.withArg("node", g.pickTargets(atMoment)).withArg("one-way", g.maybeOneOf(40, "yes")).withArg("for", g.pickDuration())
	case "step-clock":
		return l.withArg("node", g.maybeOneOf(50, g.pickTarget(atMoment))).withArg("by", oneOf(g, "-1h", "-1h", "-30s", "30s", "1h"))
	case "fill-disk":
		return l.withArg("node", g.maybeOneOf(50, g.pickTarget(atMoment))).withArg("of", g.maybeOneOf(35, "cib")).
			withArg("for", oneOf(g, "3s", "20s", "1m"))
	case "crash-service":
		return l.withArg("resource", g.anyResource()).withArg("sick", g.maybeOneOf(30, "yes"))
	case "fail-action":
		return l.withArg("resource", g.anyResource()).withArg("action", g.action()).
			withArg("how", oneOf(g, "error", "error", "error", "timeout", "timeout", "unkillable")).
			withArg("times", g.maybeOneOf(20, "2", "3"))
	case "break-device":
		faults := cmp.Or(g.ifHas("lying-devices", "lies"), g.ifHas("late-devices", "denies denies denies fails hangs"), "fails fails hangs slow")
		return l.withArg("device", g.maybeOneOf(90, g.devices...)).withArg("how", g.word(faults)).withArg("for", g.word("5s 20s 1m 3m"))
	case "lose-sbd", "cut-arbiter":
		return l.withArg("node", oneOf(g, "all", "dc", g.node())).withArg("for", g.word("3s 20s 1m"))
	case "kill-arbiter":
		return l.withArg("for", g.word("3s 20s 1m"))
	case "restart-lrmd":
		return l.withArg("node", g.pickTarget(atMoment))
	case "add-node", "remove-node":
		if g.has("sbd") { // The simulated disk has a fixed set of slots.
			return g.drawStep("shutdown", atMoment)
		}
	}
	return g.drawCommand(l, atMoment).withArg("via", g.maybeOneOf(50, g.machine, g.node()))
}

func (g *generator) action() string {
	actions := []string{"start", "start", "stop", "stop", "monitor", "probe", "reload-agent"}
	if g.has("promotion") {
		actions = append(actions, "promote", "demote")
	}
	if g.has("migration") {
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
		return l.withArg("times", g.maybeOneOf(50, "2", "5"))
	case "refresh", "cleanup":
		return l.withArg("resource", g.maybeOneOf(50, resource)).withArg("node", g.maybeOneOf(25, g.pickTarget(atMoment)))
	case "delete":
		names := deletableResources(readConfig(g.scenario))
		if len(names) == 0 {
			return Line{Verb: "write"}
		}
		return l.withArg("resource", oneOf(g, names...)).withArg("for", g.word("100ms 3s 20s 1m 6m"))
	case "unmanage":
		l = oneOf(g, l.withArg("resource", g.anyResource()), l.withArg("node", g.pickTarget(atMoment)))
		return l.withArg("for", g.word("3s 20s 1m 4m"))
	case "fence", "terminate", "remove-node":
		return l.withArg("node", g.pickTarget(atMoment))
	case "maintenance":
		return l.withArg("for", oneOf(g, "3s", "20s", "1m"))
	case "standby":
		return l.withArg("node", g.pickTarget(atMoment)).withArg("for", g.maybeOneOf(60, g.pickDuration()))
	case "move":
		return l.withArg("resource", resource).withArg("to", oneOf(g, g.node(), "spare:"+g.resource, g.pickTarget(atMoment)))
	case "ban":
		return l.withArg("resource", resource).withArg("node", g.maybeOneOf(30, g.pickTarget(atMoment))).
			withArg("for", g.maybeOneOf(30, g.pickDuration()))
	case "disable":
		return l.withArg("resource", resource).withArg("for", g.maybeOneOf(80, g.pickDuration()))
	case "set":
		return l.withArg("resource", resource).withArg("reload", g.maybeOneOf(30, "yes"))
	case "ticket":
		return l.withArg("revoke", g.maybeOneOf(60, "yes"))
	}
	return l
}
