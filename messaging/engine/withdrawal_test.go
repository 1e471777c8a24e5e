// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/engine"
)

// This test checks that a node loses quorum as soon as the quorum device withdraws a necessary vote. That must happen
// even if the withdrawal refers to the node's previous ring. Nodes 1 and 2 depend on the device's vote, and node 2
// leaves. Before the device learns of the new ring, it withdraws its vote from the old two-node ring. A real device
// withdraws its vote in this way when it is about to vote for another partition.
func TestQuorumIsLostEvenIfTheDeviceWithdrawsItsVoteFromAnOldRing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		devices := map[messaging.NodeID]*scriptedArbiter{1: {}, 2: {}, 3: {}}
		l := votingLab(t, 3, "lease: 20000\n"+lmsDevice, func(c *engine.Config) { c.Device.Arbiter = devices[c.Self] })
		l.Stop(3)
		time.Sleep(time.Second)
		devices[1].vote(t, true)
		previous := devices[1].view.Load().Ring
		l.Stop(2)
		time.Sleep(time.Second)
		if !isQuorate(t, l, 1) {
			t.Fatal("node 1 does not wait for the device")
		}
		if err := (*devices[1].poll.Load())(t.Context(), previous, false); err != nil {
			t.Fatal(err)
		}
		if isQuorate(t, l, 1) {
			t.Error("node 1 keeps the quorum that the withdrawn vote gave it")
		}
	})
}

// This test checks that a node keeps quorum if the quorum device withdraws a vote that was not needed. Nodes 1 and
// 2 form a ring that has quorum even without the device. Node 2 leaves, and the device then withdraws the vote
// that it gave to the old two-node ring. Node 1 must stay quorate for now, because the device might still vote for
// node 1's new ring.
func TestQuorumIsKeptWhenDeviceWithdrawsUnneededVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, device := scriptedLab(t, "")
		previous := device.view.Load().Ring
		l.Stop(2)
		time.Sleep(time.Second)
		if err := (*device.poll.Load())(t.Context(), previous, false); err != nil {
			t.Fatal(err)
		}
		if !isQuorate(t, l, 1) {
			t.Error("node 1 lost quorum")
		}
	})
}

// This test checks that a node loses quorum if it cannot form a ring. The local disk of node 1 hangs, so node 1
// cannot save a new ring number. Nodes 2 and 3 form a quorate ring without node 1. Node 1 must not keep the quorum
// of its last ring.
func TestNodeWithHungDiskLosesQuorum(t *testing.T) {
	for name, options := range map[string]string{"majority": "", "device": lmsDevice} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, store := newWitness(), &hangingStore{resume: make(chan struct{})}
				l := votingLab(t, 3, options, func(c *engine.Config) {
					if options != "" {
						w.attach(c)
					}
					if c.Self == 1 {
						store.RingStore, c.Ring = c.Ring, store
					}
				})
				store.hangs.Store(true)
				splitInto(l, side{1, 2}, side{3})
				l.Stop(3)
				splitInto(l, side{1, 2, 3})
				l.Start(3)
				time.Sleep(time.Second)
				splitInto(l, side{1}, side{2, 3})
				time.Sleep(time.Minute)
				if one, two := isQuorate(t, l, 1), isQuorate(t, l, 2); one || !two {
					t.Errorf("node 1 has quorum: %t, nodes 2 and 3: %t", one, two)
				}
				close(store.resume)
				splitInto(l, side{1, 2, 3})
				l.AwaitWhole()
			})
		})
	}
}

// This test checks that a node does not compete for the vote of an unregistered quorum device. The administrator
// unregisters the device on node 1 (corosync-quorumtool -f), and the network then splits. The device's vote must
// go to node 2, because node 1 would not count that vote.
func TestUnregisteringQuorumDeviceReleasesVoteToPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := votingLab(t, 2, lmsDevice, newWitness().attach)
		if err := l.Nodes[1].Bus.UnregisterDevice(t.Context()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		splitInto(l, side{1}, side{2})
		time.Sleep(time.Minute)
		if one, two := isQuorate(t, l, 1), isQuorate(t, l, 2); one || !two {
			t.Errorf("node 1 has quorum: %t, node 2: %t", one, two)
		}
	})
}
