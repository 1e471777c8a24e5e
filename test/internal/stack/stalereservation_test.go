// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

func expectGuarantees(t *testing.T, text string, timings ...int) {
	t.Helper()
	for _, timing := range timings {
		if _, failure := (variant{text: text}).play(t, timing); failure != nil {
			t.Errorf("timing %d: %v", timing, failure)
		}
	}
}

// This test checks that a node which has lost its reservation cannot win a fencing race afterward. Node1 is isolated.
// It cuts off one peer and is then cut off by the other, which it knows. An administrator unfences the first peer, and
// the second peer loses power. Node1's next attempt against it succeeds without effect, because the first peer has
// already revoked that reservation. Node1 must not unfence itself and start the resource a second time.
func TestNodeThatLostItsReservationDoesNotWinLaterRace(t *testing.T) {
	expectGuarantees(t, `cluster nodes=3 no-quorum-policy=ignore
device kind=reservation time=2s
resource name=disk
partition node=node1 for=900s
unfence node=node2 via=node2 after=30s
power-off node=node3 for=600s after=60s`, 3, 4, 6)
}

// This test checks the same without an administrator's unfencing. Two successive splits have the same effect.
func TestNodeThatLostItsReservationDoesNotWinAfterSecondSplit(t *testing.T) {
	s, err := Parse(`cluster no-quorum-policy=ignore
device kind=reservation time=8s
resource name=disk
partition for=30s node=node1
shutdown for=3s node=fenced
partition node=node1
partition node=node3 on=join`)
	if err != nil {
		t.Fatal(err)
	}
	if failure := Run(s, nil); failure != nil {
		t.Error(failure)
	}
}

// This test checks that the winning partition notices a member that the loser has cut off. Node1 is isolated, and
// revokes the reservation of node2 just before node3 revokes that of node1. The resource later moves to node2.
func TestWinnerOfRaceNoticesMemberThatLostItsReservation(t *testing.T) {
	expectGuarantees(t, `cluster nodes=3 no-quorum-policy=ignore
device kind=reservation time=2s
resource name=disk prefer=node3
partition node=node1 for=900s
standby node=node3 for=100s after=200s`, 3, 4, 6)
}

// This test checks that a node whose first unfencing completes just after a split takes over. It holds the only
// reservation, and has fenced its peer.
func TestNodeWhoseFirstUnfencingEndsAfterSplitTakesOver(t *testing.T) {
	expectGuarantees(t, `cluster nodes=2
device kind=reservation time=2s
resource name=disk
partition node=node2 on=unfence`, 0, 2, 3, 4)
}
