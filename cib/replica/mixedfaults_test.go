// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/messaging"
)

// rejoinGroup makes a running replica drop out of its group and join it again, as after a restart of messagingd.
func (w *simCluster) rejoinGroup(n *node) {
	core := n.core
	w.handle(n, &Lost{})
	w.crash(n)
	w.boot(n)
	before := w.memberships()
	w.conns++
	n.core, n.member = core, messaging.MemberID{Node: n.id, Client: w.conns}
	n.inbox, n.lateViews = []Event{&Joined{Self: n.member}}, nil
	w.announceMembership(w.part[n.id], before)
}

// injectRareFault injects one of the faults or special writes that [simCluster.injectFault]
// does not cover. It wipes or damages only the disk of node 1, so that a majority of the disks
// stays intact.
func (w *simCluster) injectRareFault(round int) {
	n, first := w.nodes[w.rng.IntN(len(w.nodes))], w.nodes[0]
	switch r := w.rng.IntN(8); {
	case r == 0 && first.core == nil:
		first.disk, first.mark = nil, Mark{}
	case r == 1 && first.core == nil:
		first.mark = first.mark.Doubted()
	case n.core == nil:
	case r == 2:
		w.rejoinGroup(n)
	case r == 3 || r == 4:
		n.paused = !n.paused
	case r == 5:
		data := fmt.Appendf(nil, `<node id="h%d" uname="h%[1]d"/>`, round)
		w.request(n, cib.Request{Op: cib.OpCreate, Section: "nodes", Data: data, HeldOnly: true})
	case r == 6:
		w.request(n, cib.Request{Op: cib.OpBump})
	}
}

// This test checks that acknowledged writes survive a wider mix of faults. In addition to the
// usual faults, replicas hang, messagingd restarts, one disk is lost, and controllers make
// writes of their own. The test ignores runs in which a group accepted writes without a
// majority, because it is a known limitation that such writes can be lost.
func TestAcknowledgedWritesSurviveMixedFaults(t *testing.T) {
	checked, runs := 0, 0
	for _, size := range []int{3, 4, 5} {
		for seed := range seedsInTier(30) {
			w := newSimCluster(t, seed, size)
			w.healAndDrain()
			w.commit(w.nodes[0], 1)
			w.lossy = true
			withoutMajority := false
			w.mutate = func(m *message) {
				withoutMajority = withoutMajority || m.St != nil && m.St.Record.Written.withoutMajority()
			}
			for round := range 30 {
				w.injectFault(scenario{nodes: size})
				w.injectRareFault(round)
				w.nodes[w.rng.IntN(size)].diskFails = w.rng.IntN(5) == 0
				w.runRandomSteps(w.rng.IntN(150*size), func(n *node) bool {
					return !n.paused && (n.core.auth.standing == standingMajority || n.core.auth.standing == standingNone)
				})
			}
			w.healAndDrain()
			runs++
			if withoutMajority {
				continue
			}
			checked++
			if lost := w.lostWrites(); len(lost) > 0 {
				t.Errorf("%d nodes, seed %d: lost %v", size, seed, lost)
			}
		}
	}
	if 2*checked < runs {
		t.Errorf("only %d of %d runs could be checked", checked, runs)
	}
}
