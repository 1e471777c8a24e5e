// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/protocol"
)

func (r *testGroup) ticket(n messaging.NodeID, granted bool) {
	data := fmt.Appendf(nil, `<tickets><ticket_state id="main" granted="%t"/></tickets>`, granted)
	r.step(n, &Write{ID: 99, Req: cib.Request{Op: cib.OpModify, Section: "status", CanCreate: true, Data: data}})
}

func isGranted(c *Core) bool {
	return document.Get(document.ByID(c.Root(), "", "main"), "granted") == "true"
}

func TestRevocationsAndAttributesSurviveAMerge(t *testing.T) {
	r := newGroupOfThree(t)
	all, larger, smaller := []messaging.NodeID{1, 2, 3}, []messaging.NodeID{1, 2}, []messaging.NodeID{3}
	r.ticket(1, true)
	r.step(3, &SetAttr{ID: 1, Up: attrs.Update{NodeID: "3", AttrUpdate: cib.AttrUpdate{Node: "node3", Name: "private", Value: "1", Private: true}}})
	r.deliverAll(all...)
	r.changeMembership(larger, nil, smaller)
	r.deliverAll(larger...)
	r.changeMembership(smaller, nil, larger)
	r.ticket(3, false)
	r.step(3, &SetAttr{ID: 2, Up: attrs.Update{NodeID: "3", AttrUpdate: cib.AttrUpdate{Node: "node3", Name: "standby", Value: "on"}}})
	r.deliverAll(smaller...)
	r.changeMembership(all, all, nil)
	r.deliverAll(all...)
	for n, c := range r.cores {
		if isGranted(c) {
			t.Errorf("node %d has the revoked ticket", n)
		}
		if got := fmt.Sprint(c.Attrs("", "")); got != "[{node3 private 1} {node3 standby on}]" {
			t.Errorf("node %d has the attributes %s", n, got)
		}
	}
}

func TestReplicaIgnoresOutdatedSnapshot(t *testing.T) {
	for name, tc := range map[string]struct {
		age     time.Duration
		newRing bool
		want    bool
	}{
		"at once":      {time.Second, false, true},
		"too late":     {2 * MaxSnapshotAge, false, false},
		"another ring": {time.Second, true, false},
	} {
		r, one := newGroupWithVersions(t, protocol.Range{Oldest: Oldest, Newest: Newest})
		r.ticket(1, true)
		r.deliverAll(one...)
		r.cores[1] = Start(Config{Snapshot: r.cores[1].Snapshot().Encode(), SnapshotAge: tc.age})
		r.step(1, &Joined{Self: member(1)})
		if !tc.newRing {
			r.ring--
		}
		r.changeMembership(one, one, nil)
		r.deliverAll(one...)
		if got := isGranted(r.cores[1]); got != tc.want {
			t.Errorf("%s: granted is %t", name, got)
		}
	}
}

func TestLaggingNodeDoesNotReportLostChanges(t *testing.T) {
	r := newGroupOfThree(t)
	all, larger, smaller := []messaging.NodeID{1, 2, 3}, []messaging.NodeID{1, 2}, []messaging.NodeID{3}
	for _, c := range r.cores {
		c.record.ID = createdPrefix + "test"
	}
	r.write(1, 1, "shared")
	r.deliverAll(all...)
	r.changeMembership(smaller, nil, larger)
	r.deliverAll(smaller...)
	r.changeMembership(larger, nil, smaller)
	r.write(1, 2, "gained")
	r.deliverAll(larger...)
	r.changeMembership(all, all, nil)
	r.deliverAll(all...)
	i := slices.IndexFunc(r.notices, func(s string) bool { return strings.HasPrefix(s, "3: 0 configuration replaced") })
	if i < 0 {
		t.Fatalf("node 3 did not log the replacement: %v", r.notices)
	}
	const want = "changes create /configuration/resources/primitive[@id='gained']"
	if got := r.notices[i]; !strings.Contains(got, want) || strings.Contains(got, "lost") {
		t.Errorf("node 3 logged %q, want %q and no loss", got, want)
	}
}

// This test checks that a merge does not repeat an attribute deletion from before the latest
// split. Node 3 is isolated twice. Between the two splits, it deletes an attribute named
// "again". During the second split, node 1 recreates that attribute, and node 3 deletes
// another attribute, named "deleted". The merge must keep "again" and remove "deleted".
func TestMergeDoesNotRepeatOldAttributeDeletion(t *testing.T) {
	w := newRunningCluster(t, 3)
	first, third := w.nodes[0], w.nodes[2]
	update := func(n *node, name string, remove bool) {
		n.next++
		up := cib.AttrUpdate{Node: "node3", Name: name, Value: "1", Delete: remove}
		w.handle(n, &SetAttr{ID: n.next, Up: attrs.Update{NodeID: "3", AttrUpdate: up}})
		w.drain()
	}
	update(third, "again", false)
	update(third, "deleted", false)
	w.isolate(third)
	w.healAndDrain()
	update(third, "again", true)
	w.isolate(third)
	update(third, "deleted", true)
	update(first, "again", false)
	w.healAndDrain()
	if root := first.core.Root(); !has(root, "status-3-again") || has(root, "status-3-deleted") {
		t.Errorf("the status is %s", document.Format(statusOf(root)))
	}
}
