// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"math/rand/v2"
	"strings"
)

// A layout lists the fencing levels of a cluster, separated by spaces. A level lists the kinds of its devices,
// separated by commas.
var (
	powerLayouts       = []string{"strips", "strips switch", "switch strips"}
	reservationLayouts = []string{"reservation", "reservation", "reservation", "reservation,switch"}
	fallbackLayouts    = []string{"reservation switch", "strips reservation"}
	// The layouts with a fabric switch are not used for two-node clusters. In a network split, the two nodes could
	// fence each other from storage, which limits.md lists as a known limitation.
	majorityLayouts = append([]string{"fabric", "fabric", "fabric,switch", "fabric strips", "switch fabric"}, fallbackLayouts...)
)

// fencingTheme holds the features and steps of the scenarios that [GenerateFencing] creates.
var fencingTheme = theme{
	features:      "plain plain plain slow promotable promotable vm clone group order on-fail timing token policy",
	daemons:       "crmd crmd crmd messagingd cibd lrmd",
	conditions:    "break-device break-device break-device break-device clear-history maintenance refresh fail-action",
	work:          "fence fence power-off partition partition partition freeze shutdown crash-service cold-start",
	interferences: "kill kill kill hang fence partition partition shutdown power-off freeze break-device refresh move",
}

// GenerateFencing returns a random scenario for a cluster that has fencing levels, storage fencing or both.
func GenerateFencing(seed uint64) Scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 3)), theme: &fencingTheme} //nolint:gosec // a seed must be repeatable
	g.focused = g.percent(50)
	g.features = []string{g.word(g.theme.features), g.word(g.theme.features)}
	g.spareCIBOfMigrations()
	g.drawCluster()
	if !g.has("policy") {
		g.scenario[0] = g.scenario[0].withArg("no-quorum-policy", g.maybeOneOf(30, "freeze"))
	}
	g.drawDevices()
	g.deviceFaults = "fails fails hangs slow"
	g.drawResources()
	g.drawFencingEpisodes()
	g.drawAftermath()
	return g.scenario
}

// spareCIBOfMigrations keeps the generator from injecting faults into cibd if the scenario has resources that can
// migrate. Without cibd, the source node cannot record a migration. That is a known limitation (see limits.md).
func (g *generator) spareCIBOfMigrations() {
	if g.has("vm") {
		g.theme = new(*g.theme)
		g.theme.daemons = strings.Replace(g.theme.daemons, "cibd", "lrmd", 1)
	}
}

func (g *generator) drawFencingEpisodes() {
	g.resource, g.daemon = g.resources[0].text("name", ""), g.word(g.theme.daemons)
	for episode := range oneOf(g, 1, 2, 2, 3) {
		g.drawFencingEpisode(episode > 0 && g.percent(60))
	}
}

func (g *generator) drawDevices() {
	layouts := oneOf(g, powerLayouts, reservationLayouts, majorityLayouts)
	if g.nodes == 2 {
		layouts = oneOf(g, powerLayouts, reservationLayouts, fallbackLayouts)
	}
	g.addDevices(oneOf(g, layouts...))
}

// addDevices adds the devices of a layout, with random settings.
func (g *generator) addDevices(layout string) {
	for i, level := range strings.Fields(layout) {
		for kind := range strings.SplitSeq(level, ",") {
			l := Line{Verb: "device"}.withArg("kind", kind).withArg("level", i+1).
				withArg("time", g.maybeOneOf(35, "2s", "2s", "8s")).withArg("delay", g.maybeOneOf(20, "5s", "30s"))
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

// drawFencingEpisode generates a series of steps. The steps usually cause the fencing of a node. After storage fencing,
// the node stays out of the cluster, so the steps often go on to restart the node and to interfere with its unfencing.
func (g *generator) drawFencingEpisode(healed bool) {
	verbs := strings.Fields(g.theme.interferences)
	g.drawEpisode(g.maybeOneOf(60, strings.Fields(g.theme.conditions)...), g.word(g.theme.work), verbs, healed)
	if g.percent(50) {
		return
	}
	restart := Line{Verb: oneOf(g, "shutdown", "shutdown", "power-off")}.withArg("node", "fenced")
	g.scenario = append(g.scenario, restart.withArg("for", oneOf(g, "500ms", "3s", "20s")).withArg("healed", g.maybeOneOf(50, "yes")))
	g.drawInterferences("restart", verbs)
}

// pickFencingMoment is for clusters with several fence devices. It returns an event that is likely to follow a scenario
// step.
func (g *generator) pickFencingMoment(verb string) string {
	switch verb {
	case "restart", "shutdown", "cold-start":
		return g.word("unfence unfence unfence join probe")
	case "crash-service":
		return g.word("stop start fence")
	}
	return g.word("fence fence switched switched switched unfence unfence merge")
}

func (g *generator) drawDeviceFault(l Line) Line {
	return l.withArg("device", g.maybeOneOf(90, g.devices...)).withArg("how", g.word(g.deviceFaults)).
		withArg("for", oneOf(g, "5s", "20s", "1m", "5m"))
}
