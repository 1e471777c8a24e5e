// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "strings"

// A theme limits a scenario to the steps and features that exercise one part of the stack. Without
// such a limit, random steps rarely affect the same code. A theme only restricts the choice of steps.
// Their order, targets and timing are still random.
//
// Each field of a theme is a list of words from which the generator picks at random. A word that is listed twice
// is picked twice as often.
type theme struct {
	features string // the features that a scenario can have
	daemons  string // the daemons to kill, hang or crash
	// These three fields list the step verbs for the three parts of an episode. The first part sets up a
	// condition, the second part gives the cluster work to do, and the third part interferes with that work.
	conditions, work, interferences string
}

// themes lists the parts of the stack on which a scenario can concentrate.
var themes = []theme{
	{ // fence devices and the fencing history
		features:      "plain timing promotable promotable",
		daemons:       "crmd crmd crmd messagingd cibd",
		conditions:    "break-device break-device clear-history maintenance",
		work:          "fence fence power-off partition shutdown",
		interferences: "kill kill fence partition shutdown power-off",
	},
	{ // watchdogs
		features:      "watchdog",
		daemons:       "crmd crmd messagingd cibd lrmd",
		conditions:    "shutdown power-off maintenance kill hang",
		work:          "partition partition freeze shutdown power-off fence",
		interferences: "kill hang freeze partition shutdown",
	},
	{ // the executor, its queue and its journal
		features:      "slow slow many",
		daemons:       "lrmd lrmd lrmd crmd",
		conditions:    "fill-disk kill crash-loop refresh fail-action",
		work:          "move ban standby crash-service set",
		interferences: "kill kill kill hang refresh standby ban",
	},
	{ // the replication and storage of the CIB
		features:      "plain plain plain no-fencing",
		daemons:       "cibd cibd messagingd",
		conditions:    "write write write fill-disk step-clock",
		work:          "shutdown shutdown partition partition power-off cold-start cold-start",
		interferences: "write write write kill kill cold-start shutdown",
	},
	{ // transitions that are interrupted while their actions run
		features:      "vm vm promotable",
		daemons:       "crmd crmd crmd transitiond pengined",
		conditions:    "refresh move fail-action",
		work:          "move move ban standby",
		interferences: "move move ban standby kill kill shutdown refresh",
	},
	{ // the detection of failed services and daemons
		features:      "plain failure-timeout on-fail",
		daemons:       "crmd crmd crmd lrmd cibd pengined transitiond",
		conditions:    "step-clock crash-loop crash-loop kill cleanup fail-action",
		work:          "crash-service crash-service crash-service set disable",
		interferences: "kill crash-loop cleanup step-clock crash-service",
	},
	{ // remote nodes and guests
		features:      "remote remote guest",
		daemons:       "crmd crmd lrmd cibd",
		conditions:    "refresh break-device maintenance kill fail-action",
		work:          "power-off power-off partition shutdown shutdown move standby",
		interferences: "kill power-off partition shutdown refresh move",
	},
}

// drawTheme picks a theme for half of all scenarios. The other scenarios may use any kind of step.
func (g *generator) drawTheme() {
	if g.percent(50) {
		return
	}
	g.theme = &themes[g.rng.IntN(len(themes))]
	g.features = append(g.features, g.word(g.theme.features))
}

func (g *generator) word(list string) string { return oneOf(g, strings.Fields(list)...) }

// drawThemedSteps generates episodes (short series of related steps) from the theme's verbs. An episode usually
// begins only after the cluster has recovered from the previous episode. Each episode therefore tests the cluster
// in whatever state the previous episode produced.
func (g *generator) drawThemedSteps() {
	t := g.theme
	g.daemon = g.word(t.daemons)
	for episode := range oneOf(g, 2, 2, 3, 3) {
		condition := g.maybeOneOf(70, strings.Fields(t.conditions)...)
		g.drawEpisode(condition, g.word(t.work), strings.Fields(t.interferences), episode > 0 && g.percent(60))
	}
}

// drawAftermath appends one simple fault to some scenarios. The fault is injected after all earlier faults have ended.
// Earlier steps might have left incorrect state behind, and such state stays hidden until the cluster relies on it. The
// extra fault makes the cluster rely on that state.
func (g *generator) drawAftermath() {
	if g.percent(60) {
		return
	}
	l := g.drawStep(oneOf(g, "kill", "kill", "kill", "crash-service", "power-off", "freeze"), false)
	g.scenario = append(g.scenario, l.withArg("healed", "yes"))
}
