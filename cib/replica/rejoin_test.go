// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/messaging"
)

// setAttrOf makes node n submit an update of a transient attribute. The attribute may belong to any node, including n.
// An empty value deletes the attribute.
func (w *simCluster) setAttrOf(n, owner *node, name, value string) {
	n.next++
	up := cib.AttrUpdate{Node: fmt.Sprint("node", owner.id), Name: name, Value: value, Delete: value == ""}
	w.handle(n, &SetAttr{ID: n.next, Up: attrs.Update{NodeID: fmt.Sprint(owner.id), AttrUpdate: up}})
}

// attrOf returns the value that node n has for a transient attribute of the given owner.
func attrOf(n, owner *node, name string) string {
	for _, a := range n.core.Attrs(name, fmt.Sprint("node", owner.id)) {
		return a.Value
	}
	return ""
}

// splitAndRejoin briefly separates a node from the others. Both sides learn of the split and of the
// merge in a single membership change. The message that the node was sending is delivered only to the
// node itself.
func (w *simCluster) splitAndRejoin(alone *node) {
	w.handle(alone, &Deliver{From: alone.member, Body: w.sent[alone.id][0], Transitional: true})
	w.sent[alone.id] = nil
	w.ring++
	for _, n := range w.nodes {
		change := &messaging.ConfigChange{Ring: messaging.RingID{Rep: 1, Seq: w.ring}, Members: w.members(0)}
		for _, other := range w.nodes {
			if (other == alone) != (n == alone) {
				change.Left = append(change.Left, messaging.MemberChange{Member: other.member, Reason: messaging.ReasonNodeDown})
				change.Joined = append(change.Joined, messaging.MemberChange{Member: other.member, Reason: messaging.ReasonNodeUp})
			}
		}
		w.post(n, &View{Change: change})
		w.post(n, &Quorum{View: w.quorumView(0)})
	}
	w.drain()
}

func TestAttributeDeletionSurvivesBriefSplit(t *testing.T) {
	w := newRunningCluster(t, 3)
	w.quiet = true
	n := w.nodes[2]
	w.setAttrOf(n, n, "master-db", "100")
	w.drain()
	w.setAttrOf(n, n, "master-db", "")
	w.splitAndRejoin(n)
	if got := attrOf(w.nodes[0], n, "master-db"); got != "" {
		t.Errorf("the node has deleted its promotion score, but the score is %s", got)
	}
}

func TestWriteLostInBriefSplitIsNotAcknowledged(t *testing.T) {
	w := newRunningCluster(t, 3)
	w.quiet = true
	n := w.nodes[2]
	n.asked[n.next+1] = "grant"
	w.setTicket(n, true)
	w.splitAndRejoin(n)
	if w.acked["grant"] && !isGranted(n.core) {
		t.Error("the grant was acknowledged, although no other node received it and the merge dropped it")
	}
}

// An attribute update must wait for the replica's first synchronization and then succeed.
func TestAttributeUpdateWaitsForFirstSynchronization(t *testing.T) {
	for name, up := range map[string]cib.AttrUpdate{
		"utilization": {Node: "node1", Name: "cpu", Value: "1", Utilization: true},
		"dampening":   {Node: "node1", Name: "pingd", DampenOnly: true, Dampen: TickEvery},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRunningCluster(t, 3)
			w.quiet = true
			n := w.nodes[0]
			w.setAttrOf(n, n, "pingd", "1")
			w.drain()
			w.kill(n)
			w.start(n)
			w.run(n, -1)
			n.next++
			n.asked[n.next] = name
			w.handle(n, &SetAttr{ID: n.next, Up: attrs.Update{NodeID: "1", AttrUpdate: up}})
			w.drain()
			if !w.acked[name] || n.core.table.Dampening()[up.Name] != up.Dampen {
				t.Errorf("acknowledged: %t, delays: %v", w.acked[name], n.core.table.Dampening())
			}
		})
	}
}
