// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"slices"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/messaging"
)

// dropFromGroup removes a running replica from its group, as the messaging layer does with a slow reader. The replica loses
// the events that it has not read, and its node stays in the ring. The result makes the replica join again.
func (w *simCluster) dropFromGroup(n *node) (rejoin func()) {
	core := n.core
	n.inbox = nil
	w.handle(n, &Lost{})
	w.kill(n)
	w.drain()
	return func() {
		before := w.memberships()
		w.conns++
		n.core, n.member = core, messaging.MemberID{Node: n.id, Client: w.conns}
		n.inbox = []Event{&Joined{Self: n.member}}
		w.announceMembership(w.part[n.id], before)
		w.drain()
	}
}

// sendUpdate submits an update of an attribute of the given owner on node n. The result reports whether the update has
// been acknowledged.
func (w *simCluster) sendUpdate(n, owner *node, up cib.AttrUpdate) (isAcknowledged func() bool) {
	n.next++
	label := fmt.Sprintf("update-%d-%d", n.id, n.next)
	n.asked[n.next] = label
	up.Node = fmt.Sprint("node", owner.id)
	w.handle(n, &SetAttr{ID: n.next, Up: attrs.Update{NodeID: fmt.Sprint(owner.id), AttrUpdate: up}})
	return func() bool { return w.acked[label] }
}

// mustUpdate updates an attribute, and expects the update to be acknowledged.
func (w *simCluster) mustUpdate(n, owner *node, up cib.AttrUpdate) {
	w.t.Helper()
	isAcknowledged := w.sendUpdate(n, owner, up)
	w.drain()
	if !isAcknowledged() {
		w.t.Fatalf("the update of %s was not acknowledged", up.Name)
	}
}

// wantAttrEverywhere checks the value that each replica has for an attribute of the given owner.
func (w *simCluster) wantAttrEverywhere(owner *node, name, want string) {
	w.t.Helper()
	for _, n := range w.nodes {
		if got := attrOf(n, owner, name); got != want {
			w.t.Errorf("node %d has %s=%q, want the acknowledged value %q", n.id, name, got, want)
		}
	}
}

// The controller on node 1 counts a failure of its own node. The peers apply the update, but node 1's replica drops out
// of the group before it reads the message. The outcome is unknown, so the controller repeats the update with the same
// ID. Once the repetition is acknowledged, the count must have risen by one.
func TestRetriedAttributeUpdateTakesEffectAfterReplicaRejoins(t *testing.T) {
	withControl(t, "the peers get the first attempt", func(t *testing.T, delivered bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		n := w.nodes[0]
		const name = "fail-count-db#monitor_10000"
		w.mustUpdate(n, n, cib.AttrUpdate{Name: name, Value: "1"})
		up := cib.AttrUpdate{Name: name, Value: "value++", ID: "controller-7"}
		w.sendUpdate(n, n, up)
		if delivered {
			w.deliverNext(n)
		}
		w.dropFromGroup(n)()
		w.mustUpdate(n, n, up)
		w.wantAttrEverywhere(n, name, "2")
	})
}

// Node 1's replica is slow. A client on node 2 withdraws node 1's promotion score, and that update is acknowledged. The
// agent on node 1 then writes the same value, and node 1's replica is cut off before it has read either message. The
// score that both updates have replaced must not return.
func TestAcknowledgedUpdateFromPeerSurvivesUnreadOwnUpdate(t *testing.T) {
	withControl(t, "node 1 sends an update too", func(t *testing.T, sends bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		slow, peer := w.nodes[0], w.nodes[1]
		w.mustUpdate(slow, slow, cib.AttrUpdate{Name: "master-db", Value: "100"})
		withdrawal := cib.AttrUpdate{Name: "master-db", Value: "-INFINITY"}
		slow.paused = true
		isAcknowledged := w.sendUpdate(peer, slow, withdrawal)
		w.drainRunning()
		if !isAcknowledged() {
			t.Fatal("the peer's update was not acknowledged")
		}
		if sends {
			w.sendUpdate(slow, slow, withdrawal)
			w.drainRunning()
		}
		slow.paused = false
		w.dropFromGroup(slow)()
		w.wantAttrEverywhere(slow, "master-db", "-INFINITY")
	})
}

// Node 1's replica joins again while its former member is still listed. The group synchronizes without the former
// member, which leaves afterward. Node 1 still has a replica, so every node must keep its private attributes.
func TestPrivateAttributesSurviveLateDepartureOfFormerMember(t *testing.T) {
	w := newRunningCluster(t, 3)
	w.quiet = true
	n, peer := w.nodes[0], w.nodes[1]
	w.mustUpdate(n, n, cib.AttrUpdate{Name: "lsn_location", Value: "100", Private: true})
	ring, former := messaging.RingID{Rep: 1, Seq: w.ring}, n.member
	w.handle(n, &Lost{})
	w.conns++
	n.member = messaging.MemberID{Node: n.id, Client: w.conns}
	n.inbox = []Event{&Joined{Self: n.member}, &Quorum{View: w.quorumView(0)}}
	announce := func(change *messaging.ConfigChange) {
		for _, each := range w.nodes {
			w.post(each, &View{Change: change})
		}
		w.drain()
	}
	announce(&messaging.ConfigChange{
		Ring: ring, Members: slices.Insert(w.members(0), 0, former),
		Joined: []messaging.MemberChange{{Member: n.member, Reason: messaging.ReasonJoin}},
	})
	for range skipAfter {
		w.handle(peer, &Tick{})
		w.drain()
	}
	w.wantAttrEverywhere(n, "lsn_location", "100")
	if t.Failed() || n.core.Mode() != ModeReady {
		t.Fatal("the group did not synchronize without the former member")
	}
	announce(&messaging.ConfigChange{
		Ring: ring, Members: w.members(0), Left: []messaging.MemberChange{{Member: former, Reason: messaging.ReasonProcDown}},
	})
	w.wantAttrEverywhere(n, "lsn_location", "100")
}
