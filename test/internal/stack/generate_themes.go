// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// A theme limits a scenario to the steps that exercise one part of the stack. Without such a limit, random steps rarely
// affect the same code. Their order, targets and timing are still random.
type theme struct {
	name     string
	weight   int
	needs    string // the features that the scenario has
	features string // the scenario has one of these features too, unless the word is "-"
	daemons  string // the daemons to kill, hang or crash
	// These three fields list the step verbs for the three parts of an episode. The first part sets up a
	// condition, the second part gives the cluster work to do, and the third part interferes with that work.
	conditions, work, interferences string
	// episode adds one episode. The default is [generator.drawEpisode].
	episode func(*generator)
}

const (
	changeVerbs = "move move ban ban standby standby crash-service crash-service disable set"
	// These verbs give no reason to fence a node.
	everydayVerbs = changeVerbs + " move disable set refresh cleanup"
)

func themes() []theme { //nolint:funlen // a table
	return []theme{
		{
			name: "anything", weight: 12, features: "- - slow",
			daemons: "crmd crmd crmd crmd lrmd lrmd cibd cibd messagingd pengined transitiond",
			conditions: "write write refresh refresh cleanup clear-history maintenance step-clock fill-disk fail-action " +
				"break-device break-device kill kill crash-loop hang",
			work: changeVerbs + " power-off power-off power-off partition partition partition partition shutdown shutdown " +
				"shutdown shutdown fence fence freeze cold-start cold-start add-node remove-node",
			interferences: "kill kill kill kill kill hang refresh refresh write shutdown shutdown power-off partition fence " +
				"move ban standby set maintenance",
		},
		{
			name: "fencing", weight: 9, features: "- late-devices late-devices failing-devices levels fabric reservations sbd",
			daemons:       "crmd crmd crmd messagingd cibd lrmd",
			conditions:    "break-device break-device break-device clear-history maintenance refresh fail-action",
			work:          "fence fence power-off power-off partition partition partition freeze shutdown crash-service cold-start",
			interferences: "kill kill kill hang fence fence partition partition shutdown power-off freeze break-device refresh move",
			episode:       (*generator).drawFencingEpisode,
		},
		{
			name: "watchdogs", weight: 3, features: "watchdog watchdog sbd",
			daemons:       "crmd crmd messagingd cibd lrmd",
			conditions:    "shutdown power-off maintenance kill hang",
			work:          "partition partition freeze shutdown power-off fence",
			interferences: "kill hang freeze partition shutdown",
		},
		{
			name: "executor", weight: 2, features: "slow slow many restarts",
			daemons:       "lrmd lrmd lrmd crmd",
			conditions:    "fill-disk kill crash-loop refresh fail-action",
			work:          "move ban standby crash-service set",
			interferences: "kill kill kill hang refresh standby ban",
		},
		{
			name: "replication", weight: 2, features: "-",
			daemons:       "cibd cibd messagingd",
			conditions:    "write write write fill-disk step-clock",
			work:          "shutdown shutdown partition partition power-off cold-start cold-start",
			interferences: "write write write kill kill cold-start shutdown",
		},
		{
			name: "interrupted moves", weight: 5, features: "migration migration migration promotion",
			daemons:    "crmd crmd crmd lrmd messagingd transitiond pengined",
			conditions: "refresh move fail-action fail-action break-device",
			work:       "move move ban standby shutdown",
			interferences: "move move ban standby disable set kill kill kill shutdown refresh cleanup maintenance unmanage " +
				"power-off power-off partition partition freeze fence terminate",
		},
		{
			name: "detection", weight: 2, features: "- failure-timeout on-fail",
			daemons:       "crmd crmd crmd lrmd cibd pengined transitiond",
			conditions:    "step-clock crash-loop crash-loop kill cleanup fail-action",
			work:          "crash-service crash-service crash-service set disable",
			interferences: "kill crash-loop cleanup step-clock crash-service",
		},
		{
			name: "remote nodes", weight: 5, features: "remote remote remote guest guest bundle",
			daemons:       "crmd crmd lrmd cibd",
			conditions:    "refresh break-device maintenance kill fail-action fail-action",
			work:          "power-off power-off partition partition freeze shutdown shutdown move standby crash-service disable",
			interferences: "kill kill power-off partition shutdown cold-start fence refresh cleanup move maintenance",
		},
		{
			name: "failed actions", weight: 3, needs: "order on-fail", features: "promotion promotion migration guest group failure-timeout",
			daemons:       "lrmd lrmd crmd crmd crmd",
			conditions:    "fail-action",
			work:          "crash-service crash-service set set move ban standby disable shutdown",
			interferences: "kill kill kill refresh refresh cleanup cleanup set ban standby maintenance shutdown power-off",
			episode:       (*generator).drawFailures,
		},
		{
			name: "shutdowns", weight: 3, features: "- slow",
			daemons: "crmd", conditions: "shutdown", work: "shutdown",
			interferences: "shutdown shutdown shutdown power-off partition freeze",
		},
		{
			name: "routine", weight: 2, features: "migration migration promotion remote guest",
			daemons: "crmd crmd crmd crmd lrmd cibd pengined transitiond",
			work:    everydayVerbs + " shutdown shutdown shutdown kill kill kill maintenance cold-start",
			episode: (*generator).drawRoutine,
		},
		{
			name: "bursts", weight: 3, needs: "races order", features: "- faultless",
			daemons: "crmd crmd crmd lrmd cibd pengined transitiond", work: everydayVerbs,
			interferences: "kill kill kill fail-action fail-action power-off partition fence",
			episode:       (*generator).drawBurst,
		},
		{
			name: "full disk", weight: 1, needs: "three-nodes", features: "power watchdog watchdog fabric", daemons: "cibd",
			episode: (*generator).drawChangeOfMajority,
		},
	}
}

func (g *generator) drawTheme() {
	var weighted []theme
	for _, t := range themes() {
		weighted = append(weighted, slices.Repeat([]theme{t}, t.weight)...)
	}
	g.theme = oneOf(g, weighted...)
	for _, f := range append(strings.Fields(g.theme.needs), g.word(g.theme.features)) {
		if f != "-" {
			g.switchOn(f)
		}
	}
	if g.theme.name == "anything" { // Even this theme uses only a few verbs in one scenario.
		for _, list := range []*string{&g.theme.conditions, &g.theme.work, &g.theme.interferences} {
			*list = g.word(*list) + " " + g.word(*list)
		}
	}
}

// drawSteps adds a few episodes. Half of them begin only when all earlier faults have ended.
func (g *generator) drawSteps() {
	if g.has("ticket") {
		g.add(Line{Verb: "ticket"})
	}
	g.daemon = g.word(g.theme.daemons)
	g.resource = cmp.Or(g.maybeOneOf(30, oneOf(g, g.resources...).text("name", "")), g.resources[0].text("name", ""))
	episode := g.theme.episode
	if episode == nil {
		episode = (*generator).drawEpisode
	}
	for i := range oneOf(g, 1, 2, 2, 3) {
		begin := len(g.scenario)
		episode(g)
		if g.has("saboteur") {
			g.addSabotage(begin)
		}
		switch opening := &g.scenario[begin]; {
		case opening.has("after") || opening.has("healed"):
		case i > 0 && g.percent(55) || g.has("faultless"):
			*opening = opening.withArg("healed", "yes")
		case g.percent(8):
			*opening = opening.withArg("after", g.word("0s 300ms 2s 10s"))
		}
	}
	// Earlier steps might have left wrong state behind, which stays hidden until one more fault makes the cluster rely on it.
	if !g.has("faultless") && g.percent(40) {
		verb := cmp.Or(g.ifHas("maintenance", "crash-service"), g.word("kill kill kill crash-service power-off freeze"))
		g.add(g.drawStep(verb, false).withArg("healed", "yes"))
	}
}

func (g *generator) add(steps ...Line) { g.scenario = append(g.scenario, steps...) }

// addSabotage makes the saboteur work during the episode that begins at the given line. The cluster is never idle then,
// so the steps wait for a fixed time instead.
func (g *generator) addSabotage(begin int) {
	for i, l := range g.scenario[begin:] {
		if !l.has("after") && !l.has("on") {
			g.scenario[begin+i] = l.without("healed").withArg("after", g.upTo(10*time.Second))
		}
	}
	l := Line{Verb: "sabotage"}.withArg("seed", g.below(1000)).withArg("of", g.maybeOneOf(50, "plans", "plans", "status")).
		withArg("for", g.word("15s 30s 30s 1m")).withArg("every", g.word("1s 3s 3s 8s"))
	g.scenario = slices.Insert(g.scenario, begin, l)
}

// drawFencingEpisode adds steps that usually cause a fencing. After storage fencing, the node stays out of the cluster,
// so the steps often go on to restart the node and to interfere with its unfencing.
func (g *generator) drawFencingEpisode() {
	g.drawEpisode()
	if g.percent(50) {
		restart := Line{Verb: g.word("shutdown shutdown power-off")}.withArg("node", "fenced")
		g.add(restart.withArg("for", g.word("500ms 3s 20s")).withArg("healed", g.maybeOneOf(50, "yes")))
		g.drawInterferences("shutdown")
	}
}

// drawFailures adds an episode in which actions fail during the recovery from another failure.
func (g *generator) drawFailures() {
	for range oneOf(g, 1, 1, 2) {
		g.add(g.drawStep("fail-action", false))
	}
	g.drawEpisode()
}

// drawRoutine adds everyday administration: commands, daemon restarts and orderly reboots, each of which waits until the
// cluster is idle. By the end of such a scenario, the cluster has run many operations and has changed its DC many times.
func (g *generator) drawRoutine() {
	for range 3 + g.below(3) {
		g.add(g.drawBriefStep(g.word(g.theme.work), 30*time.Second).withArg("healed", g.maybeOneOf(50, "yes")))
	}
}

// drawBurst adds commands that follow each other closely, so that many actions begin and end during a scheduler run. At
// most one of them is a shutdown or starts maintenance mode. Overlapping shutdowns can cost the quorum, and a shutdown in
// maintenance mode leaves resources behind. Both justify a fencing.
func (g *generator) drawBurst() {
	count := 2 + g.below(6)
	special := g.below(count)
	for i := range count {
		verb := g.word(g.theme.work)
		if i == special {
			verb = oneOf(g, "shutdown", "shutdown", "shutdown", "maintenance", verb)
		}
		g.resource = oneOf(g, g.resources...).text("name", "")
		l := g.drawBriefStep(verb, 8*time.Second)
		if i > 0 {
			l = l.withArg("after", g.upTo(4*time.Second))
		}
		g.add(l)
		if !g.has("faultless") && g.percent(20) {
			g.add(g.drawBriefStep(g.word(g.theme.interferences), 20*time.Second).withArg("after", g.upTo(3*time.Second)))
		}
	}
}

// drawBriefStep returns a step that has one target, loses no disk, and is undone within the given time.
func (g *generator) drawBriefStep(verb string, limit time.Duration) Line {
	l := g.drawStep(verb, false).without("for", "disk", "empty", "orderly")
	switch verb {
	case "cold-start":
		return l.withArg("orderly", "yes")
	case "shutdown", "power-off", "partition":
		l = l.without("node").withArg("node", oneOf(g, "dc", g.pickTarget(false), g.pickTarget(false)))
		fallthrough
	case "standby", "ban", "disable", "maintenance":
		return l.withArg("for", g.upTo(limit))
	}
	return l
}

// drawChangeOfMajority adds steps in which a witness sees another node go down, and is then away while that node
// returns. In the end, the third node leaves the returned node and joins the witness. One CIB disk is full throughout. A
// pair that includes that node cannot establish a term, so the merges have little evidence of which CIB is current.
func (g *generator) drawChangeOfMajority() {
	order := g.rng.Perm(g.nodes)
	witness, returning, third := fmt.Sprint("node", order[0]+1), fmt.Sprint("node", order[1]+1), fmt.Sprint("node", order[2]+1)
	step := func(verb, node string, length, after any) Line {
		return Line{Verb: verb}.withArg("node", node).withArg("for", length).withArg("after", after)
	}
	g.add(step("fill-disk", g.machine, "12m", "").withArg("of", "cib"))
	if g.percent(40) {
		g.add(step("shutdown", third, "2m", "30s"))
	}
	g.add(step(g.word("shutdown shutdown power-off"), returning, "90s", "30s"))
	const away = 200 * time.Second
	if g.percent(30) {
		g.add(step("freeze", witness, away+oneOf(g, time.Second, 7*time.Second), "45s"), step("partition", returning, "3m", away))
		return
	}
	g.add(step("partition", witness, "5m", "45s"))
	if g.percent(50) {
		g.add(Line{Verb: "write"}.withArg("via", witness).withArg("after", "10s"))
	}
	// The third node loses its quorum or its status section just before it changes sides.
	g.add(oneOf(g, step("kill", third, "2s", away).withArg("daemon", "cibd"), step("partition", third, g.word("1s 3s"), away)))
	g.add(step("partition", witness+","+third, "3m", g.word("100ms 900ms 2900ms")))
}
