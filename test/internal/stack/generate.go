// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// A generator creates one random scenario. It uses swarm testing: each scenario is limited to a few features and a few
// kinds of steps, so that the chosen features and steps interact often.
//
// Many of its choices are lists of words that are separated by spaces. A word that is listed twice is picked twice as
// often.
type generator struct {
	dice
	theme     theme
	features  []string
	nodes     int
	resources []Line
	others    []string // the names of remote nodes and guests
	devices   []string // the names of the fence devices
	scenario  Scenario
	// Most steps of a scenario use the same machine, resource and daemon, so that the steps affect each other.
	machine, resource, daemon string
}

// Generate returns a random scenario, in which only the promised guarantees are checked. The same arguments always
// yield the same scenario.
func Generate(seed uint64, hasSaboteur bool) Scenario { return generate(seed, hasSaboteur).scenario }

func generate(seed uint64, hasSaboteur bool) *generator {
	g := &generator{dice: newDice(seed, 2)}
	if hasSaboteur {
		g.dice, g.features = newDice(seed, 3), []string{"saboteur"}
	}
	g.drawTheme()
	g.drawFeatures()
	g.drawCluster()
	g.drawDevices()
	g.drawResources()
	g.drawSteps()
	return g
}

// Every scenario has one kind of fencing and one kind of quorum.
const (
	fencingKinds = "power power power power power power power power power power power power power power power power " +
		"levels levels levels watchdog watchdog watchdog watchdog watchdog sbd sbd sbd sbd fabric fabric " +
		"reservations reservations no-fencing"
	quorumKinds = "majority majority majority majority majority majority two_node two_node quorum-device quorum-device"
)

// optionalFeatures holds the other features, each with the percentage of scenarios that try to switch it on.
var optionalFeatures = []struct {
	name    string
	percent int
}{
	// Machines and resources
	{"remote", 12},
	{"guest", 7},
	{"bundle", 5},
	{"migration", 20},
	{"promotion", 25},
	{"clone", 10},
	{"unique", 8},
	{"group", 10},
	{"order", 18},
	{"many", 5},
	{"ticket", 4},
	// Settings
	{"priority", 12},
	{"on-fail", 10},
	{"failure-timeout", 8},
	{"limits", 6},
	{"policy", 12},
	{"options", 15},
	{"start-delay", 6},
	{"degraded", 4},
	{"evidence", 5},
	// Timing
	{"slow", 20},
	{"token", 10},
	{"timing", 10},
	{"late-devices", 15},
	{"unplugged", 4},
	// Steps
	{"focused", 40},
	{"failing-devices", 15},
	{"lying-devices", 2},
	{"maintenance", 15},
	{"restarts", 8},
	{"deletion", 8},
}

// conflicts lists the features that exclude each other.
var conflicts = map[string]string{
	// A remote node has no watchdog here, and cannot register a reservation. A guest has no disks of its own.
	"remote": "watchdog sbd reservations",
	"guest":  "fabric reservations",
	"bundle": "fabric reservations",
	// The product refuses watchdog fencing with two_node. With a fabric switch, two nodes could cut each other off.
	"two_node":      "watchdog fabric",
	"quorum-device": "fabric",
	"late-devices":  "watchdog sbd no-fencing",
	"lying-devices": "watchdog sbd no-fencing",
	"evidence":      "sbd",
	"three-nodes":   "two_node quorum-device",
	// These features could justify a fencing.
	"faultless": "on-fail ticket policy unplugged evidence restarts maintenance no-fencing",
	// These features would leave the saboteur nothing to check.
	"saboteur": "no-fencing lying-devices faultless",
}

func (g *generator) drawFeatures() {
	for _, kinds := range []string{fencingKinds, quorumKinds} {
		for !slices.ContainsFunc(strings.Fields(kinds), g.has) {
			g.switchOn(g.word(kinds))
		}
	}
	for _, f := range optionalFeatures {
		if g.percent(f.percent) {
			g.switchOn(f.name)
		}
	}
}

// switchOn adds a feature, unless it conflicts with one that the scenario already has.
func (g *generator) switchOn(feature string) {
	excludes := func(a, b string) bool { return slices.Contains(strings.Fields(conflicts[a]), b) }
	if !slices.ContainsFunc(g.features, func(f string) bool { return f == feature || excludes(f, feature) || excludes(feature, f) }) {
		g.features = append(g.features, feature)
	}
}

func (g *generator) has(feature string) bool { return slices.Contains(g.features, feature) }

// ifHas returns one of the choices if the scenario has the feature, and otherwise "".
func (g *generator) ifHas(feature string, choices ...string) string {
	if g.has(feature) {
		return oneOf(g, choices...)
	}
	return ""
}

// withOptions adds each of the options with a probability of p percent, if the scenario has the feature "options".
func (g *generator) withOptions(l Line, p int, options []Arg) Line {
	for _, a := range options {
		l = l.withArg(a.Name, g.ifHas("options", g.maybeOneOf(p, a.Value)))
	}
	return l
}

func (g *generator) node() string { return fmt.Sprint("node", 1+g.rng.IntN(g.nodes)) }

// dice make repeatable random choices.
type dice struct{ rng *rand.Rand }

func newDice(seed, stream uint64) dice {
	return dice{rand.New(rand.NewPCG(seed, stream))} //nolint:gosec // a seed must be repeatable
}

func (d dice) below(n int) int { return d.rng.IntN(n) }

func oneOf[T any](d interface{ below(n int) int }, choices ...T) T {
	return choices[d.below(len(choices))]
}

func (d dice) word(list string) string { return oneOf(d, strings.Fields(list)...) }

func (d dice) percent(p int) bool { return d.below(100) < p }

// maybeOneOf returns one of the choices with a probability of p percent, and otherwise "".
func (d dice) maybeOneOf(p int, choices ...string) string {
	if d.percent(p) {
		return oneOf(d, choices...)
	}
	return ""
}

// upTo returns a positive duration that is a multiple of 10 ms.
func (d dice) upTo(limit time.Duration) time.Duration {
	const unit = 10 * time.Millisecond
	return unit * time.Duration(1+d.rng.Int64N(int64(limit/unit)))
}
