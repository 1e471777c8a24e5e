// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/lrmd/hold"
)

// These tests show that the roll call waits and fences no more than it must.

func heldBy(machines ...roll.Machine) error { return &roll.HeldError{By: machines} }

// start claims a hold for a machine, checks the verdict, and runs the activation if it is granted.
func (w *world) start(dc *node, machine roll.Machine, h hold.Hold, want error) {
	w.t.Helper()
	c := roll.Claim{Round: dc.Round(), Machine: machine, Hold: h, Limit: 1, IgnoresAbsent: h == address}
	err := dc.Check(c)
	_, isHeld := errors.AsType[*roll.HeldError](err)
	w.require(errors.Is(err, want) || isHeld && cmp.Equal(err, want), "the verdict is %#v, want %#v", err, want)
	w.sendClaim(dc, c, nil)
	w.drain()
	w.require(slices.Contains(w.executors[machine].running, h) == (want == nil), "%s runs %v", machine, w.executors[machine].running)
}

func (w *world) fence(n *node, target roll.Machine) {
	j := w.beginJob(n, target)
	w.advanceJob(n, j)
	w.advanceJob(n, j)
	w.drain()
	w.endJob(n, j)
}

// newCluster returns a world whose nodes are in an open round, and its first node, which has attached the remote nodes.
func newCluster(t *testing.T, nodes int, remotes ...roll.Machine) (*world, *node) {
	w := newWorld(t, nodes, majority, remotes...)
	for _, remote := range remotes {
		w.connect(w.nodes[0], remote)
	}
	w.gather([]int{0, 1, 2, 3, 4}[:nodes]...)
	return w, w.nodes[0]
}

func TestResourceMovesAfterItsStop(t *testing.T) {
	w, dc := newCluster(t, 3)
	w.start(dc, "node0", web, nil)
	w.start(dc, "node1", web, heldBy("node0"))
	w.stop(w.executors["node0"], web)
	w.drain()
	w.start(dc, "node1", web, nil)
}

func TestLostNodeIsFencedBeforeAnythingStarts(t *testing.T) {
	w, dc := newCluster(t, 3)
	w.start(dc, "node2", web, nil)
	w.gather(0, 1)
	w.start(dc, "node0", web, roll.ErrNotOpen)
	w.fence(w.nodes[1], "node2")
	w.start(dc, "node2", web, roll.ErrAbsent)
	w.start(dc, "node0", web, nil)
}

func TestSurvivorRemembersNodeThatIsOffForRepairs(t *testing.T) {
	w, dc := newCluster(t, 3)
	w.gather(0, 1)
	w.fence(w.nodes[1], "node2")
	w.reset("node1")
	w.gather(0)
	w.restart(dc)
	w.gather(0, 1)
	w.start(dc, "node1", web, nil)
}

func TestJobOfUntrustedNodeSurvivesOnlyAnUnbrokenChangeOfRound(t *testing.T) {
	for _, isBroken := range []bool{false, true} {
		w := newWorld(t, 3, majority)
		dc := w.nodes[0]
		w.gather(0, 1)
		j := w.beginJob(dc, "node2")
		if w.advanceJob(dc, j); isBroken {
			w.gather(1, 2)
		}
		w.gather(0, 1)
		w.advanceJob(dc, j)
		w.drain()
		w.require(j.IsStale() == isBroken && dc.IsOpen() != isBroken, "stale: %v, open: %v", j.IsStale(), dc.IsOpen())
		w.fence(dc, "node2")
		w.start(dc, "node0", web, nil)
	}
}

// When two nodes stop together, the exit of one begins a round that still lists the other.
func TestNodesThatLeaveTogetherAreNotFenced(t *testing.T) {
	w, dc := newCluster(t, 5)
	w.leave(w.nodes[3])
	w.leave(w.nodes[4])
	w.drain()
	w.gather(0, 1, 2, 3)
	w.gather(0, 1, 2)
	w.start(dc, "node0", web, nil)
}

func TestDepartureCountsInTheNextRound(t *testing.T) {
	w, dc := newCluster(t, 3)
	w.leave(w.nodes[2])
	w.gather(0, 1, 2)
	w.gather(0, 1)
	w.start(dc, "node0", web, nil)
}

func TestNodeThatLeftInMaintenanceKeepsItsHolds(t *testing.T) {
	w, dc := newCluster(t, 3)
	w.start(dc, "node2", web, nil)
	w.leave(w.nodes[2])
	w.drain()
	w.gather(0, 1)
	w.start(dc, "node0", web, heldBy("node2"))
	w.fence(dc, "node2")
	w.start(dc, "node0", web, nil)
}

func TestFoundResourceBlocksClaimsUntilItStops(t *testing.T) {
	w, dc := newCluster(t, 3)
	w.suspect(w.executors["node1"], web)
	w.drain()
	w.start(dc, "node0", web, heldBy("node1"))
	w.stop(w.executors["node1"], web)
	w.drain()
	w.start(dc, "node0", web, nil)
}

func TestResourceWithoutFencingWaitsOnlyForMembers(t *testing.T) {
	w, dc := newCluster(t, 3)
	w.start(dc, "node2", address, nil)
	w.gather(0, 1)
	w.start(dc, "node0", address, nil)
	w.start(dc, "node1", address, heldBy("node0"))
}

func TestRoundOpensWhileAnExecutorDoesNotAnswer(t *testing.T) {
	w, dc := newCluster(t, 3)
	w.start(dc, "node1", web, nil)
	w.connect(w.nodes[1], "node1")
	w.executors["node1"].requests = nil
	w.gather(0, 1, 2)
	w.require(w.nodes[1].AwaitsSeal("node1"), "the executor has answered")
	w.start(dc, "node0", web, heldBy("node1"))
	w.start(dc, "node0", vm, nil)
}

func TestNewNodeIsNotFenced(t *testing.T) {
	w, dc := newCluster(t, 3)
	w.gather(0, 1)
	w.reset("node2")
	dc.newcomers = only(2)
	w.introduce(dc)
	w.drain()
	w.start(dc, "node0", web, nil)
}

func TestIntroductionKeepsRememberedHolds(t *testing.T) {
	w, dc := newCluster(t, 3)
	w.start(dc, "node2", web, nil)
	w.leave(w.nodes[2])
	w.drain()
	w.enter(dc, w.form(0b011, true))
	dc.newcomers = only(2)
	w.introduce(dc)
	w.drain()
	w.start(dc, "node0", web, heldBy("node2"))
}

func TestLossOfHolderBlocksOnlyWhatTheRemoteNodeHolds(t *testing.T) {
	w, _ := newCluster(t, 3, far)
	dc := w.nodes[1]
	w.start(dc, far, vm, nil)
	w.gather(1, 2)
	w.fence(dc, "node0")
	w.start(dc, "node1", web, nil)
	w.start(dc, "node1", vm, heldBy(far))
	w.fence(dc, far)
	w.start(dc, "node1", vm, nil)
}

func TestGuestIsDownWithItsContainer(t *testing.T) {
	w, dc := newCluster(t, 3, guest)
	w.declareGuest(dc)
	w.drain()
	w.start(dc, "node2", box, nil)
	w.start(dc, guest, vm, nil)
	w.gather(0, 1)
	w.fence(dc, "node2")
	w.start(dc, "node1", vm, heldBy(guest))
	w.declareGuest(dc)
	w.drain()
	w.start(dc, "node1", vm, nil)
}

func TestTargetKeepsItsHoldUntilTheMigrationHasEnded(t *testing.T) {
	for _, target := range []roll.Machine{"node0", far} {
		w, dc := newCluster(t, 3, far)
		w.start(dc, "node1", vm, nil)
		w.beginMigration(dc, "node1", target)
		w.drain()
		w.stop(w.executors[target], vm)
		w.gather(0, 1, 2)
		w.endMigration(w.executors["node1"], true)
		w.stop(w.executors["node1"], vm)
		w.drain()
		w.start(dc, "node2", vm, heldBy(target))
		w.stop(w.executors[target], vm)
		w.drain()
		w.start(dc, "node2", vm, nil)
	}
}

func TestOnlyTheHolderOfTheTargetClaimsAMigration(t *testing.T) {
	w, dc := newCluster(t, 3, far)
	w.start(dc, "node1", vm, nil)
	w.suspect(w.executors[far], vm)
	w.drain()
	_, err := dc.Claim("node2", roll.Claim{Round: dc.Round(), Machine: "node1", Hold: outgoing(far), Peer: far, Limit: 1})
	w.require(errors.Is(err, roll.ErrUnpinned), "the verdict is %v", err)
}

func TestPromotedResourceDoesNotMigrate(t *testing.T) {
	w, dc := newCluster(t, 3)
	w.start(dc, "node1", vm, nil)
	w.start(dc, "node1", hold.Hold{Resource: vm.Resource, Role: hold.Promoted}, nil)
	for _, c := range []roll.Claim{{Machine: "node1", Hold: outgoing("node0"), Peer: "node0"}, {Machine: "node0", Hold: vm, Peer: "node1"}} {
		c.Round, c.Limit = dc.Round(), 1
		w.require(errors.Is(dc.Check(c), roll.ErrPromoted), "the verdict on %+v is %v", c, dc.Check(c))
	}
}

func TestHolderPinsOnlyAfterItsReportIsDelivered(t *testing.T) {
	w, _ := newCluster(t, 3, far)
	n := w.nodes[1]
	w.connect(n, far)
	w.order(n, n.round)
	w.deliver(n)
	w.execute(w.executors[far], 0)
	w.notify(n, 0)
	w.require(!w.pin(n, far, ""), "the holder may unpin too early")
	w.drain()
	w.require(w.pin(n, far, ""), "the holder may not unpin")
}

func TestNodeWithoutLeaseTakesNoPartUntilItRestartsTheRound(t *testing.T) {
	w, dc := newCluster(t, 3)
	n := w.nodes[2]
	w.loseLease(n)
	w.require(!w.pin(n, n.name, "node0"), "a node without a lease may pin")
	w.gather(0, 1)
	w.fence(dc, n.name)
	w.require(w.executors[n.name].boot == 0, "the node has been reset")
	w.gather(0, 1, 2)
	w.start(dc, n.name, web, roll.ErrNotOpen)
	w.renewLease(n)
	w.drain()
	w.start(dc, n.name, web, nil)
}

func TestFalseConfirmationIsReported(t *testing.T) {
	m := roll.New("a", "process", roll.Memory{Trusted: true, Away: roll.Away{"c": nil}})
	m.OnUpdate("a", hold.Update{Seal: "first"})
	m.Enter("r", []roll.Machine{"a", "b"}, false)
	m.Take()
	m.Deliver("b", roll.Message{Round: "r", Kind: roll.Report, Machine: "b", Away: roll.Away{"a": nil}})
	want := roll.Output{Save: &roll.Memory{Away: roll.Away{}}, Send: []roll.Message{{Round: "r", Kind: roll.Restart}}, Accuser: "b"}
	if diff := cmp.Diff(want, m.Take()); diff != "" {
		t.Errorf("the output differs (-want +got):\n%s", diff)
	}
}

func TestJobIsStaleIfItsRunnerCanMissAClaim(t *testing.T) {
	w, dc := newCluster(t, 3, far)
	w.loseLease(dc)
	w.require(dc.BeginJob("node1").IsStale(), "a node without a lease can fence")
	w.reset("node1")
	w.require(w.nodes[1].BeginJob(far).IsStale(), "an untrusted node can fence a remote node")
}

func TestReportForAnEarlierAttachmentIsIgnored(t *testing.T) {
	w, dc := newCluster(t, 3, far)
	for range 2 {
		w.connect(dc, far)
		w.order(dc, dc.round)
	}
	w.deliver(dc)
	w.execute(w.executors[far], 0)
	w.notify(dc, 0)
	w.require(w.order(dc, dc.round) && !dc.round.witness.IsPresent(far), "the report has counted")
	w.drain()
	w.start(dc, far, vm, nil)
}

func TestHolderAttachesAgainAfterADelayedSeal(t *testing.T) {
	w, dc := newCluster(t, 3, far)
	w.submit(far, request{tag: "of a former holder"})
	w.execute(w.executors[far], 0)
	w.notify(dc, 0)
	w.require(len(dc.outbox) == 1 && dc.outbox[0].msg.Kind == roll.Attach, "the holder has adopted the seal")
	w.drain()
	w.start(dc, far, vm, nil)
}

func TestHolderAttachesAgainAfterALateDown(t *testing.T) {
	w, dc := newCluster(t, 3, far)
	j := w.beginJob(w.nodes[1], far)
	for range 2 {
		w.advanceJob(w.nodes[1], j)
		w.drain()
	}
	w.start(dc, far, vm, nil)
}
