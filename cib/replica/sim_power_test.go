// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"slices"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/internal/testkit/tier"
)

// The simulations in this file have no limit on how many nodes fail, and start nodes in any order.

// A scenario selects the faults to inject in addition to partitions, crashes and power failures.
type scenario struct {
	nodes int
	// If replace is set, the disks of all nodes but one are emptied once during the run.
	replace bool
	// If arbiter is set, the partition that contains node 1 has quorum, as with a quorum
	// device that has a tie breaker.
	arbiter bool
	// If grow is set, two nodes with empty disks are added to the node list, one after the
	// other.
	grow bool
	// badDisks lets disks fail and recover.
	badDisks bool
	// anyDisks sends the writes with [cib.Request.AnyDisks].
	anyDisks bool
	// If noNodeList is set, the cluster is configured only with its expected votes.
	noNodeList bool
	// If the field "conflicts" is set, the injected faults may let two disjoint groups both accept writes with quorum.
	// A merge then cannot keep all writes. For example, node 2 of a two-node cluster might write while node 1's replica
	// is down, or nodes might be added while other nodes are down.
	conflicts bool
}

// createResource submits the creation of a resource.
func (w *simCluster) createResource(n *node) {
	n.next++
	id := fmt.Sprintf("r%d-%d", n.id, n.next)
	n.asked[n.next] = id
	data := fmt.Appendf(nil, `<primitive id=%q class="lsb" type="x"/>`, id)
	write := &Write{ID: n.next, Req: cib.Request{Op: cib.OpCreate, Section: "resources", Data: data, AnyDisks: w.anyDisks}}
	if w.forced != nil {
		w.forced[id] = n.core.Isolation() != ""
		write.NeedsQuorum = !w.forced[id]
	}
	w.handle(n, write)
}

// runRandomSteps repeatedly picks a random node and lets it handle an event, a message or a disk
// write. Each node thus advances at its own pace.
func (w *simCluster) runRandomSteps(steps int, mayWrite func(*node) bool) {
	for range steps {
		n := w.nodes[w.rng.IntN(len(w.nodes))]
		if n.core == nil {
			continue
		}
		switch r := w.rng.IntN(100); {
		case r < 2:
			w.receiveLateView(n)
		case r < 50:
			w.run(n, 1+w.rng.IntN(4))
		case r < 85:
			w.deliverNext(n)
		case r < 93:
			w.save(n)
		case r < 95 && n.core.Waiting():
			w.handle(n, &Tick{})
		case r >= 97 && mayWrite(n):
			w.createResource(n)
		}
	}
}

// injectFault injects one random fault or repair.
func (w *simCluster) injectFault(s scenario) {
	n := w.nodes[w.rng.IntN(len(w.nodes))]
	// In a scenario with a quorum device (the field arbiter), never leave node 1 in the ring while its replica is
	// down. Node 1's vote would give node 2 quorum, and node 2 would acknowledge writes that no other node has.
	needsReplica := s.arbiter && !s.conflicts && n.id == 1
	switch r := w.rng.IntN(23); {
	case n.absent:
	case r < 8 && n.core == nil:
		w.start(n)
	case r < 10 && !needsReplica:
		w.boot(n) // the node joins the ring, but its replica does not run yet
	case r < 11 && n.core != nil && !needsReplica:
		w.kill(n)
	case r < 13 && n.inRing:
		w.crash(n)
	case r < 15:
		w.powerOff()
	case r < 17:
		w.split(2)
	case r < 20:
		w.stallRing(w.part[n.id])
	default:
		w.split(1)
	}
}

// kill ends a node's replica and leaves the node in the ring.
func (w *simCluster) kill(n *node) {
	before := w.memberships()
	n.core, w.sent[n.id] = nil, nil
	w.announceMembership(w.part[n.id], before)
}

func (w *simCluster) powerOff() {
	for _, n := range w.nodes {
		n.core, n.inRing = nil, false
	}
	w.ring++
}

// replaceMachines wipes the disks of all nodes except node 1, and lets the wiped nodes form a cluster without node
// 1. It then starts node 1 again.
func (w *simCluster) replaceMachines() {
	w.healAndDrain()
	w.powerOff()
	for _, n := range w.nodes[1:] {
		n.disk, n.mark = nil, Mark{}
		w.start(n)
	}
	for range 3 { // give the new cluster a higher term number than the old one can have
		w.runRandomSteps(300, func(*node) bool { return false })
		w.crash(w.nodes[1])
		w.start(w.nodes[1])
	}
	w.runRandomSteps(300, func(*node) bool { return false })
	w.healAndDrain()
}

func runScenario(t testing.TB, seed uint64, s scenario, mutate func(*message)) *simCluster {
	w := newSimCluster(t, seed, s.nodes)
	w.quiet, w.lossy, w.noNodeList, w.mutate = true, true, s.noNodeList, mutate
	w.checksDisks, w.anyDisks = !s.arbiter && !s.grow, s.anyDisks
	if s.arbiter {
		w.deviceVotes, w.forced = 1, map[string]bool{}
		w.tieBreaker = func(part int) bool { return w.nodes[0].core != nil && w.part[1] == part }
	}
	for i, n := range w.nodes {
		n.absent = s.grow && i >= s.nodes-2
	}
	for _, n := range w.nodes {
		if !n.absent {
			w.start(n)
		}
	}
	w.runRandomSteps(600, func(*node) bool { return false })
	for round := range 60 {
		w.injectFault(s)
		if s.badDisks {
			w.nodes[w.rng.IntN(s.nodes)].diskFails = w.rng.IntN(3) == 0
		}
		w.runRandomSteps(w.rng.IntN(100*s.nodes), func(*node) bool { return true })
		if s.replace && round == 30 {
			w.replaceMachines()
		}
		if s.grow && (round == 20 || round == 40) {
			for _, n := range w.nodes {
				if !s.conflicts && !n.absent && n.core == nil {
					w.start(n)
				}
			}
			w.start(w.nodes[slices.IndexFunc(w.nodes, func(n *node) bool { return n.absent })])
			w.split(1)
			w.runRandomSteps(1500, func(*node) bool { return false })
		}
	}
	w.healAndDrain()
	return w
}

var scenarios = map[string]scenario{
	"two nodes":         {nodes: 2},
	"three nodes":       {nodes: 3},
	"four nodes":        {nodes: 4},
	"five nodes":        {nodes: 5},
	"three bad disks":   {nodes: 3, badDisks: true},
	"four bad disks":    {nodes: 4, badDisks: true},
	"replaced machines": {nodes: 3, replace: true},
	"quorum device":     {nodes: 2, arbiter: true},
	"forced writes":     {nodes: 2, arbiter: true, conflicts: true},
	"growing node list": {nodes: 5, grow: true},
	"three, any disks":  {nodes: 3, badDisks: true, anyDisks: true},
	"four, any disks":   {nodes: 4, badDisks: true, anyDisks: true},
	"five, any disks":   {nodes: 5, badDisks: true, anyDisks: true},
	"three unlisted":    {nodes: 3, noNodeList: true, badDisks: true},
	"five unlisted":     {nodes: 5, noNodeList: true},
}

func TestQuorateWritesSurvivePowerFailures(t *testing.T) {
	for name, s := range scenarios {
		t.Run(name, func(t *testing.T) {
			safe := 0
			for seed := range seedCount() {
				w := runScenario(t, seed, s, nil)
				w.check(seed, true)
				if missing := w.unsavedWrites(); len(missing) > 0 {
					t.Fatalf("seed %d: changes were discarded without being saved: %v", seed, missing)
				}
				safe += len(w.safe)
			}
			if safe < int(seedCount()) {
				t.Errorf("only %d writes were acknowledged with quorum in %d runs", safe, seedCount())
			}
		})
	}
}

func TestMergeBacksUpConflictingWrites(t *testing.T) {
	for _, s := range []scenario{{nodes: 2, arbiter: true, conflicts: true}, {nodes: 5, grow: true, conflicts: true}} {
		for seed := range seedCount() {
			if missing := runScenario(t, seed, s, nil).unsavedWrites(); len(missing) > 0 {
				t.Fatalf("%+v, seed %d: changes were discarded without being saved: %v", s, seed, missing)
			}
		}
	}
}

// Each mutant disables one mechanism on which the safety of acknowledged writes depends.
// The simulation must detect every mutant.
func TestSimulationCatchesMutants(t *testing.T) {
	tier.RequireFull(t)
	mutateStatement := func(change func(*statement)) func(*message) {
		return func(m *message) {
			if m.St != nil {
				change(m.St)
			}
		}
	}
	for name, tc := range map[string]struct {
		scenario string
		mutate   func(*message)
	}{
		"documents are ranked without terms": {"three nodes", mutateStatement(func(st *statement) { st.Record = record{} })},
		"writes are not stamped":             {"three nodes", mutateStatement(func(st *statement) { st.Record.Written = stamp{} })},
		"an echo does not wait for the disk": {"three nodes", func(m *message) { m.Durable = m.Pos + 1000 }},
		"the ring's quorum makes a majority": {"three nodes", func(m *message) {
			if m.Ring != nil && m.Ring.Quorate {
				m.Ring.Nodes = m.Ring.Members[:1]
			}
		}},
		"absent nodes without a name do not count": {"three unlisted", func(m *message) {
			if m.Ring != nil {
				m.Ring.Nodes = m.Ring.Members
			}
		}},
		"an empty document may win": {"replaced machines", mutateStatement(func(st *statement) {
			if !st.Configured {
				st.Configured, st.Version.Epoch = true, 1000
			}
		})},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(300) {
				if len(runScenario(t, seed, scenarios[tc.scenario], tc.mutate).lostWrites()) > 0 {
					t.Logf("caught by seed %d", seed)
					return
				}
			}
			t.Error("no seed lost a write")
		})
	}
}
