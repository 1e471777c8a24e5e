// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/messaging"
)

func (w *simCluster) request(n *node, req cib.Request) {
	n.next++
	w.handle(n, &Write{ID: n.next, Req: req})
}

func (w *simCluster) wantNothingLost() {
	w.t.Helper()
	if lost := w.lostWrites(); len(lost) > 0 {
		w.t.Errorf("acknowledged with quorum and lost: %v", lost)
	}
}

// This test checks that an outdated node cannot replace acknowledged writes merely because it has run alone. Node
// 3 misses some writes. It then runs for a while with a node list that contains only itself, but receives no
// writes. The missed writes must survive when node 3 rejoins the other nodes.
func TestAcknowledgedWritesSurviveWhenStaleNodeRejoins(t *testing.T) {
	w := newRunningCluster(t, 3)
	first, second, stale := w.nodes[0], w.nodes[1], w.nodes[2]
	w.crash(stale)
	w.drain()
	w.commit(first, 3)
	w.powerOff()

	first.absent, second.absent = true, true
	for range 2 {
		w.start(stale)
		w.drain()
		w.powerOff()
	}
	first.absent, second.absent = false, false
	w.healAndDrain()
	w.wantNothingLost()
}

// This test checks that an unacknowledged schema upgrade does not win a merge, although "cibadmin --upgrade"
// increments admin_epoch. Node 3 stores the upgrade, and loses power before the other nodes receive the request.
// Nodes 1 and 2 then acknowledge writes, which must survive when node 3 returns.
func TestLaterWritesSurviveInterruptedSchemaUpgrade(t *testing.T) {
	w := newRunningCluster(t, 3)
	origin := w.nodes[2]
	w.request(origin, cib.Request{Op: cib.OpModify, Data: []byte(`<cib validate-with="pacemaker-3.5"/>`)})
	w.drain()
	w.request(origin, cib.Request{Op: cib.OpUpgrade})
	w.handle(origin, &Deliver{From: origin.member, Body: w.sent[origin.id][0]})
	w.save(origin)
	w.crash(origin)
	w.drain()
	w.commit(w.nodes[0], 3)
	w.healAndDrain()
	w.wantNothingLost()
}

// This test checks that "cibadmin --erase" on a node without quorum does not erase the cluster's configuration
// when that node rejoins.
func TestIsolatedNodeCannotEraseClusterConfiguration(t *testing.T) {
	w := newRunningCluster(t, 3)
	w.isolate(w.nodes[2])
	w.drain()
	w.request(w.nodes[2], cib.Request{Op: cib.OpErase})
	w.drain()
	w.commit(w.nodes[0], 3)
	w.healAndDrain()
	w.wantNothingLost()
}

// In this test, an acknowledgement (echo) from an earlier group arrives late. The echo must not count for a write in
// the current group, even if both groups have the same tag. A group's tag is an identifier that is built from its ring
// and its members. Here, node 3's replica joins and leaves again during one synchronization, so the new group gets the
// same tag as the earlier group.
func TestReplicaIgnoresAcknowledgmentsFromAnEarlierMembership(t *testing.T) {
	w := newRunningCluster(t, 3)
	origin, slow, third := w.nodes[0], w.nodes[1], w.nodes[2]
	run := func() { // like drain, but without the paused node
		for range 200 {
			for _, n := range w.nodes {
				if n.core != nil && !n.paused {
					w.run(n, -1)
					w.deliverNext(n)
					w.save(n)
				}
			}
		}
	}
	w.kill(third)
	w.kill(slow)
	w.start(slow)
	w.drain()
	w.commit(origin, 10)

	slow.paused = true
	w.request(origin, cib.Request{Op: cib.OpModify, Section: "status", CanCreate: true, Data: []byte(`<node_state id="1"/>`)})
	run()
	w.start(third)
	run()
	w.kill(third)
	run()
	for range skipAfter {
		w.handle(origin, &Tick{})
		run()
	}
	slow.paused = false
	w.drain(slow)
	// Node 2 stores the proposed term, but the next write reaches the group before node 2's promise does.
	w.createResource(origin)
	id := origin.asked[origin.next]
	w.save(slow)
	w.deliverNext(origin)
	w.drain(slow)
	if w.safe[id] && !has(slow.disk, id) && !has(third.disk, id) {
		t.Error("a write was acknowledged while it was on only one of three disks")
	}
}

func pingd(w *simCluster, n *node, value string) {
	n.next++
	up := cib.AttrUpdate{Node: "node1", Name: "pingd", Value: value, Dampen: 5 * time.Second}
	w.handle(n, &SetAttr{ID: n.next, Up: attrs.Update{NodeID: "1", AttrUpdate: up}})
	w.drain()
}

func (w *simCluster) fireTimers(n *node) {
	timers := n.timers
	n.timers = nil
	for _, name := range timers {
		w.handle(n, &TimerFired{Name: name})
	}
}

func pingdInDocument(n *node) string {
	for nv := range document.All(document.Child(n.core.Root(), "status"), "nvpair") {
		if document.Get(nv, "name") == "pingd" {
			return document.Get(nv, "value")
		}
	}
	return ""
}

// A dampened attribute value must reach the CIB even if its timer fires while nodes join or messagingd restarts. The
// value here is pingd=0, by which the ping agent reports a loss of connectivity.
func TestDampenedValueIsWrittenDespiteFaults(t *testing.T) {
	for name, fault := range map[string]func(w *simCluster, n *node){
		"no fault": func(w *simCluster, n *node) { w.fireTimers(n) },
		"two nodes join one after the other": func(w *simCluster, n *node) {
			w.start(w.nodes[3])
			w.run(n, -1)
			w.fireTimers(n)
			for len(w.sent[n.id]) > 0 {
				w.deliverNext(n)
			}
			w.start(w.nodes[4])
		},
		"messagingd restarts": func(w *simCluster, n *node) {
			core := n.core
			w.handle(n, &Lost{})
			w.fireTimers(n)
			w.crash(n)
			w.drain()
			w.boot(n)
			before := w.memberships()
			w.conns++
			n.core, n.member = core, messaging.MemberID{Node: n.id, Client: w.conns}
			n.inbox = []Event{&Joined{Self: n.member}}
			w.announceMembership(0, before)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRunningCluster(t, 5)
			w.quiet = true
			n := w.nodes[0]
			w.crash(w.nodes[3])
			w.crash(w.nodes[4])
			w.drain()
			pingd(w, n, "1000")
			w.fireTimers(n)
			w.drain()
			if pingdInDocument(n) != "1000" {
				t.Fatal("the first value was not written")
			}
			pingd(w, n, "0")
			fault(w, n)
			w.drain()
			for range 10 { // the agent's later monitor operations
				pingd(w, n, "0")
				for _, n := range w.nodes {
					if n.core != nil {
						w.fireTimers(n)
						w.handle(n, &Tick{})
					}
				}
				w.drain()
			}
			if got := pingdInDocument(n); got != "0" {
				t.Errorf("the scheduler still sees pingd=%s, while queries answer %v", got, n.core.Attrs("pingd", ""))
			}
		})
	}
}

func TestDampeningContinuesAfterMembershipChange(t *testing.T) {
	w := newRunningCluster(t, 3)
	w.quiet = true
	n := w.nodes[0]
	pingd(w, n, "1000")
	w.fireTimers(n)
	w.drain()
	pingd(w, n, "0")
	w.crash(w.nodes[2])
	w.drain()
	w.start(w.nodes[2])
	w.drain()
	if got := pingdInDocument(n); got != "1000" {
		t.Errorf("pingd is %q before its delay has passed", got)
	}
	w.fireTimers(w.nodes[1]) // This member now runs the dampening timer for pingd.
	w.drain()
	if got := pingdInDocument(n); got != "0" {
		t.Errorf("pingd is %q after its delay", got)
	}
}
