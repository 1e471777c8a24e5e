// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import "testing"

// This test checks that a majority of the replicas report their CIB as current after an outage of the quorum
// device. Three nodes use a quorum device with the lms algorithm. The device becomes unreachable, node 3 fails,
// and the device returns. Nodes 1 and 2 are a majority and still have their stored CIBs, so they must tell their
// controllers that the CIB is current. Otherwise the controllers would not trust any watchdog or SBD fencing. In
// the control case, the device becomes unreachable just after node 3 fails.
func TestCIBIsTrustedAfterOutageOfQuorumDevice(t *testing.T) {
	withControl(t, "the device fails first", func(t *testing.T, deviceFirst bool) {
		w := newDeviceCluster(t, 3)
		const nobody = 9
		if deviceFirst {
			w.voteFor(nobody)
		}
		w.crash(w.nodes[2])
		w.drain()
		w.voteFor(nobody)
		w.voteFor(0)
		w.commit(w.nodes[0], 1)
		for _, n := range w.nodes[:2] {
			for range 100 {
				w.handle(n, &Tick{})
				w.drain()
			}
			if !w.claimsToBeCurrent(n) {
				t.Errorf("node %d refuses the controller's cib_sync: voters %v, term %v", n.id, n.core.record.Voters, n.core.record.Term)
			}
		}
	})
}

// This test checks that no acknowledged write is lost if the quorum device repeatedly fails and returns while the
// network splits and nodes crash. The device votes only for a partition that has a majority of the nodes.
func TestWritesSurviveUnstableQuorumDevice(t *testing.T) {
	for seed := range seedsInTier(40) {
		size := 3 + int(seed%2)
		w := newRunningCluster(t, size)
		w.rng.Shuffle(int(seed)+1, func(int, int) {})
		isUp := true
		w.quiet, w.lossy, w.deviceVotes = true, true, []uint32{1, uint32(size - 1)}[seed/2%2]
		w.tieBreaker = func(part int) bool { return isUp && 2*len(w.members(part)) > size }
		for range 14 {
			switch n, r := w.nodes[w.rng.IntN(size)], w.rng.IntN(8); {
			case r < 3:
				isUp = !isUp
				for _, o := range w.nodes {
					if o.core != nil {
						w.post(o, &Quorum{View: w.quorumView(w.part[o.id])})
					}
				}
			case r < 5:
				w.split(r - 2)
			case n.core == nil:
				w.start(n)
			case r == 5:
				w.crash(n)
			}
			w.runRandomSteps(w.rng.IntN(600), func(*node) bool { return true })
		}
		isUp = true
		w.healAndDrain()
		if lost := w.lostWrites(); len(lost) > 0 {
			t.Fatalf("seed %d lost %v", seed, lost)
		}
	}
}
