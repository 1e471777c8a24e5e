// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "math/rand/v2"

// remoteStorageTheme holds the features and steps of the scenarios that [GenerateRemoteStorage] creates.
var remoteStorageTheme = theme{
	features:      "plain plain plain slow promotable promotable clone group order on-fail timing policy",
	daemons:       "crmd crmd crmd messagingd cibd lrmd",
	conditions:    "break-device break-device clear-history maintenance maintenance refresh cleanup fail-action",
	work:          "fence power-off partition partition partition partition freeze shutdown kill cold-start",
	interferences: "kill kill hang fence partition shutdown power-off cold-start cold-start cleanup cleanup refresh move maintenance",
}

// remoteStorageLayouts lists the fencing layouts for scenarios with a remote node. The layouts do not use disk
// reservations, because a remote node cannot register itself.
var remoteStorageLayouts = []string{"fabric", "fabric", "fabric", "fabric,switch", "fabric strips", "switch fabric"}

// GenerateRemoteStorage returns a random scenario for a cluster with a remote node and storage fencing. The
// services on a remote node keep running after the node has been cut off from its disks, so the cluster must
// remember the fencing until those services have stopped.
func GenerateRemoteStorage(seed uint64) Scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 7)), theme: &remoteStorageTheme} //nolint:gosec // a seed must be repeatable
	g.features = []string{"remote", g.word(g.theme.features), g.word(g.theme.features)}
	// Use at least three cluster nodes. In a two-node cluster, the nodes could fence each other from storage (see
	// majorityLayouts).
	for g.nodes < 3 {
		g.scenario, g.others = nil, nil
		g.drawCluster()
	}
	// The cluster keeps trying to connect to a remote node after cutting the node off from storage. With a short
	// reconnect interval, these attempts would exceed maxTransitions.
	g.scenario[1] = Line{Verb: "remote"}.withArg("reconnect", g.maybeOneOf(60, "60s"))
	g.addDevices(oneOf(g, remoteStorageLayouts...))
	g.deviceFaults = "fails fails hangs slow"
	g.machine, g.focused = "far", g.percent(50)
	g.drawResources()
	g.drawFencingEpisodes()
	g.drawAftermath()
	return g.scenario
}
