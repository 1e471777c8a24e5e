// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// runRevocationScenario grants a ticket, injects random faults, and revokes the ticket at random moments. A
// replica that has been killed restarts from its snapshot. The function returns a description of the problem if an
// acknowledged revocation is undone or the replicas do not recover. Otherwise it returns "".
func runRevocationScenario(t *testing.T, seed uint64, size, faults int) string {
	w := newSimCluster(t, seed, size)
	w.quiet = true
	w.healAndDrain()
	w.commit(w.nodes[0], 1)
	w.setTicket(w.nodes[0], true)
	w.drain()
	w.lossy = true
	snapshots := map[*node][]byte{}
	var story []string
	start := func(n *node) {
		saved := snapshots[n]
		if !n.inRing {
			saved = nil
		}
		w.start(n)
		if saved != nil {
			n.core = Start(Config{
				Root: document.Clone(n.disk), Mark: n.mark, Seed: fmt.Sprint(w.conns), Snapshot: saved, SnapshotAge: time.Second,
			})
		}
	}
	for range faults {
		n := w.nodes[w.rng.IntN(size)]
		switch r := w.rng.IntN(12); {
		case r < 5 && n.core == nil:
			start(n)
			story = append(story, fmt.Sprint("start ", n.id))
		case r < 5:
			if s := n.core.Snapshot(); s != nil {
				snapshots[n] = s.Encode()
			}
			w.kill(n)
			story = append(story, fmt.Sprint("kill ", n.id))
		case r < 7 && n.inRing:
			w.crash(n)
			delete(snapshots, n)
			story = append(story, fmt.Sprint("crash ", n.id))
		case r < 9:
			w.split(2)
			story = append(story, fmt.Sprint("split ", w.part))
		case r < 10:
			w.stallRing(w.part[n.id])
			story = append(story, "stall")
		default:
			w.split(1)
			story = append(story, "heal")
		}
		for range 3 {
			w.runRandomSteps(w.rng.IntN(50*size), func(*node) bool { return false })
			n := w.nodes[w.rng.IntN(size)]
			if n.core == nil || w.rng.IntN(5) > 0 {
				continue
			}
			if w.rng.IntN(2) == 0 {
				w.setTicket(n, false)
			} else {
				w.request(n, cib.Request{Op: cib.OpDelete, Section: "status", XPath: "/cib/status/tickets/ticket_state"})
			}
			n.asked[n.next] = "revocation"
			story = append(story, fmt.Sprint("revoke ", n.id))
		}
	}
	for _, n := range w.nodes {
		if n.core == nil {
			start(n)
		}
	}
	w.healAndDrain()
	for range ticketWaitTicks {
		for _, n := range w.nodes {
			w.handle(n, &Tick{})
		}
		w.drain()
	}
	for _, n := range w.nodes {
		switch {
		case w.safe["revocation"] && isGranted(n.core):
			return fmt.Sprint("the ticket is granted again: ", story)
		case n.core.Mode() != ModeReady || !n.core.fresh.hadAllWrites || n.core.digest() != w.nodes[0].core.digest():
			return fmt.Sprint("the replicas do not recover: ", story)
		}
	}
	return ""
}

func TestAcknowledgedRevocationSurvivesRandomFaults(t *testing.T) {
	for _, size := range []int{3, 4, 5} {
		for seed := range seedsInTier(100) {
			if problem := runRevocationScenario(t, seed, size, 2+int(seed%9)); problem != "" {
				t.Errorf("%d nodes, seed %d: %s", size, seed, problem)
				break
			}
		}
	}
}

// This test injects random faults, and also wipes one node's disk at a random moment. Every write that a majority has
// acknowledged must survive. Clients write only to groups that have established a major term.
func TestMajorityWritesSurviveLossOfOneDisk(t *testing.T) {
	inMajorTerm := func(n *node) bool { return n.core.auth.established && n.core.auth.standing == standingMajority }
	for _, size := range []int{3, 4, 5} {
		for seed := range seedsInTier(40) {
			w := newSimCluster(t, seed, size)
			w.quiet = true
			w.healAndDrain()
			w.commit(w.nodes[0], 1)
			w.lossy = true
			at := w.rng.IntN(8)
			for round := range 16 {
				w.injectFault(scenario{nodes: size})
				if n := w.nodes[w.rng.IntN(size)]; round == at {
					if n.inRing {
						w.crash(n)
					}
					n.disk, n.mark = nil, Mark{}
				}
				w.runRandomSteps(w.rng.IntN(100*size), inMajorTerm)
			}
			w.healAndDrain()
			if lost := w.lostWrites(); len(lost) > 0 {
				slices.Sort(lost)
				t.Errorf("%d nodes, seed %d: lost %v", size, seed, lost)
			}
		}
	}
}
