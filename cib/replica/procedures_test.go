// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"slices"
	"testing"
)

// A procedureWalk applies random maintenance procedures to a cluster, one at a time.
type procedureWalk struct {
	*simCluster
	steps   []string
	emptied bool
}

// newProcedureWalk creates five machines, starts a cluster on the first "size" of them, and
// makes one write.
func newProcedureWalk(t *testing.T, seed uint64, size int) *procedureWalk {
	w := &procedureWalk{simCluster: newSimCluster(t, seed, 5)}
	w.quiet = true
	for _, n := range w.nodes[size:] {
		n.absent = true
	}
	for _, n := range w.nodes[:size] {
		w.start(n)
	}
	w.drain()
	w.commit(w.nodes[0], 1)
	return w
}

func (w *procedureWalk) listed() (all, running int) {
	for _, n := range w.nodes {
		if !n.absent {
			all++
		}
		if n.core != nil {
			running++
		}
	}
	return all, running
}

func (w *procedureWalk) hasAllWrites(n *node) bool {
	for id := range w.safe {
		if !has(n.core.Root(), id) {
			return false
		}
	}
	return true
}

func (w *procedureWalk) reload() {
	for _, n := range w.peers(0) {
		w.post(n, &Quorum{View: w.quorumView(0)})
	}
}

// next applies one procedure to the node n, and returns its name.
func (w *procedureWalk) next(n *node) string {
	all, running := w.listed()
	isQuorate := w.quorumView(0).Quorate
	switch r := w.rng.IntN(20); {
	case r < 5 && n.core == nil && !n.absent:
		w.start(n)
		return "start"
	case r < 7 && n.inRing:
		w.crash(n)
		return "stop"
	case r == 19 && !n.absent && n.core == nil:
		w.boot(n)
		return "start the ring only"
	case r == 7 && n.core != nil:
		w.kill(n)
		return "stop cibd"
	case r == 8 && n.id <= 2:
		w.powerOff()
		return "power failure"
	case r >= 9 && r < 14 && n.core != nil && isQuorate && w.hasAllWrites(n) && 2*running > all:
		w.createResource(n)
		return "write"
	case r == 14 && !n.inRing && !n.absent && 2*running > all && all > 2 && w.hasAllWrites(w.peers(0)[0]):
		n.absent, n.disk, n.mark, n.diskFails = true, nil, Mark{}, false
		w.reload()
		return "remove"
	case (r == 15 || r == 16) && n.absent && running == all:
		n.absent = false
		w.reload()
		w.runRounds(25)
		w.start(n)
		return "add"
	case r == 17 && n.core == nil && !n.absent && !w.emptied && all > 2:
		n.disk, n.mark, w.emptied = nil, Mark{}, true
		return "empty disk"
	case r == 18 && !n.absent && !slices.ContainsFunc(w.nodes, func(o *node) bool { return o != n && o.diskFails }):
		n.diskFails = !n.diskFails
		return fmt.Sprint("disk fails=", n.diskFails)
	}
	return ""
}

// checkTrust checks whether the group is right to report its CIB as up to date. It returns a
// description of the problem, or "" if there is none. An outdated CIB must never be reported
// as up to date. If all nodes are running, the CIB must be reported as up to date.
func (w *procedureWalk) checkTrust() string {
	all, running := w.listed()
	if running == 0 {
		return ""
	}
	n := w.peers(0)[0]
	switch trusts := n.core.fresh.hadAllWrites; {
	case trusts && 2*running > all && !w.hasAllWrites(n):
		return "an outdated CIB is trusted"
	case !trusts && running == all:
		return "the CIB is not trusted"
	case running == all && !n.core.auth.established:
		return "no term is established"
	}
	return ""
}

// This test checks that no acknowledged write is lost while an administrator starts, stops, adds and removes nodes in
// any order. In addition, one node's disk may be wiped, and disks may fail, but only one at a time. The test writes
// only to groups that have all earlier writes. A merge therefore never has to choose between conflicting writes.
func TestWritesSurviveMaintenanceProcedures(t *testing.T) {
	failures, writes := 0, 0
	for seed := range seedCount() {
		size := 2 + int(seed%4)
		w := newProcedureWalk(t, seed, size)
		for range 250 {
			n := w.nodes[w.rng.IntN(len(w.nodes))]
			step := w.next(n)
			if step != "" {
				w.steps = append(w.steps, fmt.Sprint(step, " ", n.id))
				w.runRounds(25)
			}
			all, running := w.listed()
			if step == "" {
				continue
			}
			if problem := w.checkTrust(); problem != "" {
				t.Errorf("seed %d, %d nodes: %s after %q", seed, size, problem, w.steps)
				failures++
				break
			}
			if running == all && !w.hasAllWrites(w.peers(0)[0]) {
				t.Errorf("seed %d, %d nodes: a write is lost after %q", seed, size, w.steps)
				failures++
				break
			}
		}
		writes += len(w.safe)
		if failures > 8 {
			break
		}
	}
	t.Log("acknowledged writes:", writes)
}

// This test interrupts the addition or removal of a node with crashes, power failures and splits. No acknowledged write
// may be lost. The administrator adds or removes one node at a time, and only while a majority of the replicas is in an
// established term. A node is removed only while it is powered off.
func TestWritesSurviveInterruptedNodeListChanges(t *testing.T) {
	failures, writes := 0, 0
	for seed := range seedCount() {
		size := 2 + int(seed%4)
		w := newProcedureWalk(t, seed, size)
		w.lossy = true
		for range 120 {
			n := w.nodes[w.rng.IntN(len(w.nodes))]
			if step := w.nextInterruption(n); step != "" {
				w.steps = append(w.steps, fmt.Sprint(step, " ", n.id))
				w.runRandomSteps(w.rng.IntN(500), func(*node) bool { return w.rng.IntN(3) == 0 })
			}
		}
		w.lossy = false
		w.split(1)
		for _, n := range w.nodes {
			n.inbox, n.lateViews, n.diskFails = append(n.inbox, n.lateViews...), nil, false
			if n.core == nil && !n.absent {
				w.start(n)
			}
		}
		w.drain()
		if writes += len(w.safe); !w.hasAllWrites(w.peers(0)[0]) {
			t.Errorf("seed %d, %d nodes: a write is lost after %q", seed, size, w.steps)
			if failures++; failures > 4 {
				break
			}
		}
	}
	t.Log("acknowledged writes:", writes)
}

// nextInterruption applies one fault or procedure to the node n, and returns its name.
func (w *procedureWalk) nextInterruption(n *node) string {
	all, running := w.listed()
	peers := w.peers(0)
	isSettled := 2*running > all && len(peers) == running && !slices.ContainsFunc(peers, func(p *node) bool {
		return !p.core.auth.established || len(p.inbox)+len(p.lateViews) > 0
	})
	switch r := w.rng.IntN(20); {
	case r < 6 && n.core == nil && !n.absent:
		w.start(n)
		return "start"
	case r < 2 && n.core != nil:
		w.crash(n)
		return "crash"
	case r == 6 && n.id <= 2:
		w.powerOff()
		return "power failure"
	case r == 7 && n.id <= 2:
		w.split(2)
		return "split"
	case r == 8 || r == 9:
		w.split(1)
		return "heal"
	case r >= 10 && r < 15 && n.core == nil && !n.absent && isSettled && all > 2:
		n.absent, n.disk, n.mark, n.diskFails = true, nil, Mark{}, false
		w.reload()
		return "remove"
	case r >= 15 && r < 19 && n.absent && isSettled:
		n.absent = false
		w.reload()
		return "add"
	case r == 19 && !n.absent && !slices.ContainsFunc(w.nodes, func(o *node) bool { return o != n && o.diskFails }):
		n.diskFails = !n.diskFails
		return fmt.Sprint("disk fails=", n.diskFails)
	}
	return ""
}
