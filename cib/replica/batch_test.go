// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/messaging"
)

// setAttr submits an update of an attribute of node 1.
func (r *testGroup) setAttr(n messaging.NodeID, id uint64, up cib.AttrUpdate) {
	up.Node = "node1"
	r.step(n, &SetAttr{ID: id, Up: attrs.Update{NodeID: "1", AttrUpdate: up}})
}

// checkSameState checks that the nodes have identical state, and returns their attributes.
func (r *testGroup) checkSameState(nodes ...messaging.NodeID) string {
	r.t.Helper()
	for _, n := range nodes {
		if r.cores[n].digest() != r.cores[nodes[0]].digest() {
			r.t.Errorf("node %d has\n%s\nnode %d\n%s", n, document.Format(r.cores[n].Root()), nodes[0], document.Format(r.cores[nodes[0]].Root()))
		}
	}
	return fmt.Sprint(r.cores[nodes[0]].Attrs("", ""))
}

func TestConcurrentAttributeUpdatesAreBatched(t *testing.T) {
	r := newGroupOfThree(t)
	before := operation.VersionOf(r.cores[1].Root())
	for i := range uint64(100) {
		r.setAttr(1, 1+i, cib.AttrUpdate{Name: "count", Value: "value++"})
	}
	r.setAttr(1, 200, cib.AttrUpdate{Name: "bad", Value: "\x01"})
	r.setAttr(1, 201, cib.AttrUpdate{Name: "other", Value: "x"})
	if len(r.sent) != 1 {
		t.Fatalf("%d messages are under way", len(r.sent))
	}
	r.deliverAll(1, 2, 3)
	if got := r.checkSameState(1, 2, 3); got != "[{node1 count 100} {node1 other x}]" {
		t.Error(got)
	}
	if now := operation.VersionOf(r.cores[1].Root()); now.NumUpdates != before.NumUpdates+2 {
		t.Errorf("from %s to %s for 102 updates", before, now)
	}
	for id, err := range r.answers {
		if (err != nil) != (id == 200) {
			t.Errorf("update %d: %v", id, err)
		}
	}
	if len(r.answers) != 102 {
		t.Errorf("%d answers", len(r.answers))
	}
}

// This test checks that each attribute update is applied exactly once if a node joins while the updates are in flight. One
// update has the unbatched form, which ad9bb27 uses until its next synchronization if 8dd9f1e has been in the group.
func TestUpdatesApplyOnceWhenANodeJoins(t *testing.T) {
	r := newGroupOfThree(t)
	up := cib.AttrUpdate{Node: "node1", Name: "count", Value: "value++"}
	for i := range uint64(10) {
		r.setAttr(1, 1+i, up)
	}
	r.sent = append(r.sent, Deliver{From: member(2), Body: encode(&message{Kind: kindAttr, Attr: &attrs.Update{AttrUpdate: up, NodeID: "1"}})})
	r.add(4, document.Empty(""))
	all := []messaging.NodeID{1, 2, 3, 4}
	r.changeMembership(all, all[3:], nil)
	r.deliverAll(all...)
	if got := r.checkSameState(all...); got != "[{node1 count 11}]" {
		t.Error(got)
	}
	for i := range uint64(10) {
		if err, ok := r.answers[1+i]; err != nil || !ok {
			t.Errorf("update %d: %v, %t", 1+i, err, ok)
		}
	}
}

func TestAttributeUpdateCanWaitForAllNodes(t *testing.T) {
	r := newGroupOfThree(t)
	r.setAttr(1, 1, cib.AttrUpdate{Name: "a", Value: "1"})
	r.setAttr(1, 2, cib.AttrUpdate{Name: "b", Value: "1", Everywhere: true})
	var behind []Deliver // messages not yet delivered to node 3, which hangs
	for len(r.sent) > 0 {
		d := r.sent[0]
		r.sent = r.sent[1:]
		behind = append(behind, d)
		r.step(1, &d)
		r.step(2, &d)
	}
	if !r.answered(1) || r.answered(2) {
		t.Fatalf("without node 3: %v", r.answers)
	}
	for _, d := range behind {
		r.step(3, &d)
	}
	r.deliverAll(1, 2, 3)
	if !r.answered(2) || r.answers[2] != nil {
		t.Errorf("with node 3: %v", r.answers)
	}
}

func TestFlushWritesDampenedValues(t *testing.T) {
	r := newGroupOfThree(t)
	r.setAttr(2, 1, cib.AttrUpdate{Name: "a", Value: "1", Dampen: 1e10})
	r.deliverAll(1, 2, 3)
	if strings.Contains(string(document.Format(r.cores[1].Root())), `name="a"`) {
		t.Fatal("not dampened")
	}
	r.setAttr(1, 2, cib.AttrUpdate{Flush: true})
	r.deliverAll(1, 2, 3)
	if !r.answered(2) || !strings.Contains(string(document.Format(r.cores[1].Root())), `name="a"`) {
		t.Errorf("answers %v, attributes %s", r.answers, r.checkSameState(1, 2, 3))
	}
}

// This test checks that a client can retry an attribute update that was refused because the attribute table was
// full. The retry must succeed once the table has room.
func TestRetriedUpdateIsAppliedAfterTemporaryFailure(t *testing.T) {
	r := newGroupOfThree(t)
	var entries []attrs.Entry
	for i := range attrs.MaxEntries {
		entries = append(entries, attrs.Entry{NodeID: "9", Name: fmt.Sprint(i), Private: true})
	}
	for _, c := range r.cores {
		c.table = attrs.Load(entries, nil)
	}
	up := cib.AttrUpdate{Name: "new", Value: "1", ID: "x"}
	r.setAttr(1, 1, up)
	r.deliverAll(1, 2, 3)
	if err := r.answers[1]; cib.OutcomeOf(err) != cib.OutcomeLater || !strings.Contains(fmt.Sprint(err), `cannot create "new"`) {
		t.Errorf("in a full table: %v", err)
	}
	for _, c := range r.cores {
		c.table.Forget("9")
	}
	r.setAttr(2, 2, up)
	r.deliverAll(1, 2, 3)
	if got := r.checkSameState(1, 2, 3); r.answers[2] != nil || got != "[{node1 new 1}]" {
		t.Errorf("with room: %v, %s", r.answers[2], got)
	}
}
