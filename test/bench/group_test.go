// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package bench_test

import (
	"fmt"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/sched"
)

// The additional states of a cluster that has one group.
const (
	moving     clusterState = "Move"    // the group is banned from its node
	restarting clusterState = "Restart" // the monitor of the first member has failed
	nodeAdded  clusterState = "NewNode" // one node has not probed the members yet
)

// groupCIB returns a cluster of eight nodes and one group, which runs on the first node if it runs at all.
func groupCIB(members int, state clusterState) *etree.Element {
	g := newBuilder(8)
	home, probed := g.nodes[0], g.nodes
	addPrimitive(g.resources, "fencing", device)
	g.record("fencing", device, g.nodes[1], g.nodes)
	switch state {
	case firstStart:
		probed = nil
	case nodeAdded:
		probed = probed[:len(probed)-1]
	case nodeLost:
		g.lose(home)
	case moving:
		document.Add(g.constraints, "rsc_location", "id", "ban", "rsc", "group", "node", home, "score", "-INFINITY")
	}
	group := document.Add(g.resources, "group", "id", "group")
	for i := range members {
		id := fmt.Sprint("member", i+1)
		addPrimitive(group, id, service)
		g.record(id, service, home, probed)
	}
	if state == restarting {
		addResult(document.ByID(g.histories[home], "lrm_resource", "member1"), home, "monitor", 10000, 0, 7)
	}
	return g.root
}

// BenchmarkGroup measures how the scheduler's cost grows with the length of a group.
func BenchmarkGroup(b *testing.B) {
	for _, state := range []clusterState{firstStart, steady, moving, nodeLost, restarting, nodeAdded} {
		for _, members := range []int{100, 200, 400, 800} {
			b.Run(fmt.Sprint(state, "/", members), func(b *testing.B) {
				root := groupCIB(members, state)
				keepInput(b, fmt.Sprint("group-", state, members, ".xml"), document.Format(root))
				b.ReportAllocs()
				for b.Loop() {
					r, err := sched.Schedule(sched.Input{CIB: root, Now: fixedNow})
					if err != nil {
						b.Fatal(err)
					}
					if n := len(r.Graph.Synapses); (n < members) != (state == steady) {
						b.Fatalf("the graph has %d actions", n)
					}
				}
			})
		}
	}
}
