// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "math/rand/v2"

// lateAnswerTheme holds the features and steps of the scenarios that [GenerateLateAnswers] creates.
var lateAnswerTheme = theme{
	features:      "plain plain plain slow promotable promotable vm clone order on-fail token policy remote",
	daemons:       "crmd crmd crmd messagingd cibd lrmd",
	conditions:    "break-device break-device break-device clear-history maintenance refresh fail-action",
	work:          "fence fence power-off power-off partition partition freeze shutdown",
	interferences: "kill kill kill hang fence fence partition partition shutdown power-off freeze refresh move",
}

// GenerateLateAnswers returns a random scenario for a cluster whose fence devices answer some time after they have
// acted. The fenced node can therefore boot, rejoin and fail again before the answer arrives. Some devices act and
// then report a failure.
func GenerateLateAnswers(seed uint64) Scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 5)), theme: &lateAnswerTheme} //nolint:gosec // a seed must be repeatable
	g.focused = g.percent(60)
	g.features = []string{g.word(g.theme.features), g.word(g.theme.features)}
	g.spareCIBOfMigrations()
	g.drawCluster()
	g.scenario[0] = g.scenario[0].withArg("fence-lag", g.word("1s 5s 5s 10s 10s 30s 30s 50s"))
	if !g.scenario[0].has("boot-time") {
		g.scenario[0] = g.scenario[0].withArg("boot-time", g.word("2s 5s 20s"))
	}
	g.devices = []string{"switch"}
	if !g.has("remote") && g.percent(30) {
		g.devices = nil
		g.drawDevices()
	}
	g.deviceFaults = "denies denies denies fails hangs"
	g.drawResources()
	g.drawFencingEpisodes()
	g.drawAftermath()
	return g.scenario
}
