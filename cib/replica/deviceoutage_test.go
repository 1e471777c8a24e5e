// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import "testing"

// Three nodes use a quorum device with the lms algorithm. The device is unreachable when node 3 fails, and returns
// afterward. Nodes 1 and 2 are a majority and have their disks, so they must tell their controllers that the CIB is
// current. Otherwise the controllers would not trust any watchdog or SBD fencing. In the control, the device fails just
// after the node.
func TestMajorityTrustsItsCIBAfterADeviceOutage(t *testing.T) {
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

// A quorum device comes and goes during partitions and crashes. It votes only for a majority.
func TestWritesSurviveUnstableQuorumDevice(t *testing.T) {
	for seed := range uint64(40) {
		size := 3 + int(seed%2)
		w := newRunningCluster(t, size, nil)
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
