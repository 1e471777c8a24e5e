// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/lrmd/hold"
)

// These tests show that the roll call waits and fences no more than it must.

// start claims web for a node, checks the verdict, and runs the activation if it is granted.
func (w *world) start(r *round, node int, want error) {
	w.t.Helper()
	err := w.claim(r, roll.Claim{Round: r.name(), Machine: w.names[node], Hold: web, Limit: 1})
	w.require(errors.Is(err, want), "the verdict is %v, want %v", err, want)
	w.drain()
	w.require(want != nil || slices.Contains(w.machines[node].running, web), "web does not run on node %d", node)
}

func (w *world) expectAwaited(node int, want ...roll.Machine) {
	w.t.Helper()
	got := w.machines[node].Awaited()
	w.require(slices.Equal(got, want), "node %d waits for %v, want %v", node, got, want)
}

func (w *world) fence(runner, target int) {
	j := w.beginJob(runner, target)
	w.advanceJob(runner, j)
	w.advanceJob(runner, j)
	w.drain()
	w.endJob(runner, j)
}

func TestResourceMovesAfterItsStop(t *testing.T) {
	w := newWorld(t, 3, majority)
	r := w.gather(0, 1, 2)
	w.start(r, 0, nil)
	w.start(r, 1, roll.ErrHeld)
	w.stop(0, web)
	w.drain()
	w.start(r, 1, nil)
}

func TestLostNodeIsFencedBeforeAnythingStarts(t *testing.T) {
	w := newWorld(t, 3, majority)
	w.start(w.gather(0, 1, 2), 2, nil)
	r := w.gather(0, 1)
	w.expectAwaited(0, "node2")
	w.start(r, 0, roll.ErrNotOpen)
	w.fence(1, 2)
	w.start(r, 2, roll.ErrAbsent)
	w.start(r, 0, nil)
}

func TestSurvivorRemembersNodeThatIsOffForRepairs(t *testing.T) {
	w := newWorld(t, 3, majority)
	w.gather(0, 1, 2)
	w.gather(0, 1)
	w.fence(1, 2)
	w.reset(1)
	w.gather(0)
	w.restart(0)
	w.start(w.gather(0, 1), 1, nil)
}

func TestColdStartFencesAbsentNodes(t *testing.T) {
	w := newWorld(t, 3, majority)
	w.gather(0, 1)
	j := w.beginJob(0, 2)
	w.advanceJob(0, j)
	r := w.gather(0, 1)
	w.advanceJob(0, j)
	w.drain()
	w.require(j.IsStale(), "the job of an untrusted node has outlasted its round")
	w.expectAwaited(1, "node2")
	w.fence(0, 2)
	w.start(r, 0, nil)
}

// When two nodes stop together, the exit of one begins a round that still lists the other.
func TestNodesThatLeaveTogetherAreNotFenced(t *testing.T) {
	w := newWorld(t, 5, majority)
	w.gather(0, 1, 2, 3, 4)
	w.leave(3)
	w.leave(4)
	w.drain()
	w.require(w.machines[3].HasLeft() && w.machines[4].HasLeft(), "the nodes have not left")
	w.gather(0, 1, 2, 3)
	w.start(w.gather(0, 1, 2), 0, nil)
}

func TestDepartureIsRepeatedInTheNextRound(t *testing.T) {
	w := newWorld(t, 3, majority)
	w.gather(0, 1, 2)
	w.leave(2)
	w.gather(0, 1, 2)
	w.start(w.gather(0, 1), 0, nil)
}

func TestNodeThatLeftInMaintenanceKeepsItsHolds(t *testing.T) {
	w := newWorld(t, 3, majority)
	w.start(w.gather(0, 1, 2), 2, nil)
	w.leave(2)
	w.drain()
	r := w.gather(0, 1)
	w.start(r, 0, roll.ErrHeld)
	w.fence(0, 2)
	w.start(r, 0, nil)
}

func TestFoundResourceBlocksClaimsUntilItStops(t *testing.T) {
	w := newWorld(t, 2, always)
	r := w.gather(0, 1)
	w.suspect(1, web)
	w.drain()
	w.start(r, 0, roll.ErrHeld)
	w.stop(1, web)
	w.drain()
	w.start(r, 0, nil)
}

func TestResourceWithoutFencingWaitsOnlyForMembers(t *testing.T) {
	w := newWorld(t, 3, majority)
	r := w.gather(0, 1)
	c := roll.Claim{Round: r.name(), Machine: "node0", Hold: hold.Hold{Resource: "address"}, Limit: 1, IgnoresAbsent: true}
	w.require(w.claim(r, c) == nil, "the first claim was refused")
	c.Machine = "node1"
	w.require(errors.Is(w.claim(r, c), roll.ErrHeld), "the second claim was not refused")
}
