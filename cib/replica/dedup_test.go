// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/messaging"
)

// incrementFailCount increments a fail count on node1, using the given request ID.
func (r *testGroup) incrementFailCount(by messaging.NodeID, id uint64, number string) {
	r.step(by, &SetAttr{ID: id, Up: attrs.Update{NodeID: "1", AttrUpdate: cib.AttrUpdate{
		Node: "node1", Name: "fail-count", Value: "value++", ID: number,
	}}})
}

func (r *testGroup) count(n messaging.NodeID) string {
	list := r.cores[n].Attrs("fail-count", "")
	if len(list) == 0 {
		return ""
	}
	return list[0].Value
}

func TestRetryOnAnyNodeIsAppliedOnce(t *testing.T) {
	r := newGroupOfThree(t)
	r.incrementFailCount(1, 1, "a")
	r.incrementFailCount(1, 2, "a") // retried before the first attempt is delivered
	r.deliverAll(1, 2, 3)
	r.incrementFailCount(2, 3, "a")
	r.deliverAll(1, 2, 3)
	// Node 4 joins with a document that is already identical to the group's. It must still receive the remembered
	// results, so that it recognizes a retry.
	r.add(4, document.Clone(r.cores[1].Root()))
	all := []messaging.NodeID{1, 2, 3, 4}
	r.changeMembership(all, all[3:], nil)
	r.deliverAll(all...)
	r.incrementFailCount(4, 4, "a")
	r.deliverAll(all...)
	for _, n := range all {
		if got := r.count(n); got != "1" {
			t.Errorf("node %d counts %s", n, got)
		}
		if r.cores[n].digest() != r.cores[1].digest() {
			t.Errorf("node %d differs", n)
		}
	}
	for id := range uint64(4) {
		if err, ok := r.answers[id+1]; err != nil || !ok {
			t.Errorf("request %d: %v", id+1, err)
		}
	}
}

func TestCacheOfRequestResultsHasLimitedSize(t *testing.T) {
	var as resultCache
	for i := range 3 * maxAnswers {
		as.put(cachedResult{Key: fmt.Sprint(i), Result: cib.Result{Output: make([]byte, i%2*2*maxOutput)}}, Newest)
	}
	if len(as.order) != maxAnswers || len(as.byKey) != maxAnswers || as.order[0] != fmt.Sprint(2*maxAnswers) {
		t.Errorf("%d are kept, the oldest is %s", len(as.order), as.order[0])
	}
	for i := range 200 {
		as.put(cachedResult{Key: fmt.Sprint("large", i), Result: cib.Result{Output: make([]byte, maxOutput)}}, Newest)
	}
	if as.bytes > maxAnswerBytes || len(as.order) == 0 || len(as.byKey) != len(as.order) {
		t.Errorf("%d bytes are kept for %d requests", as.bytes, len(as.order))
	}
	got := as.part().load()
	if got.bytes != as.bytes || len(got.order) != len(as.order) || string(got.sum) != string(as.sum) {
		t.Error("the cache changed when it was encoded and decoded")
	}
}

// Resource recovery must not be delayed by a slow disk. Status writes and the controllers'
// configuration writes therefore do not wait for the disk.
func TestControllerWritesDoNotWaitForDisk(t *testing.T) {
	c := New(document.Empty(""))
	c.Step(&Joined{Self: member(1)})
	pending := c.Step(&View{Change: &messaging.ConfigChange{
		Members: []messaging.MemberID{member(1)}, Joined: []messaging.MemberChange{{Member: member(1), Reason: messaging.ReasonJoin}},
	}})
	answered := map[uint64]bool{}
	flow := func(actions []Action) {
		for len(actions) > 0 {
			var more []Action
			for _, a := range append([]Action(nil), actions...) {
				switch a := a.(type) {
				case *Multicast:
					more = append(more, append([]Action(nil), c.Step(&Deliver{From: member(1), Body: a.Body})...)...)
				case *Answer:
					answered[a.ID] = a.Err == nil
				}
			}
			actions = more
		}
	}
	flow(append([]Action(nil), pending...))
	write := func(id uint64, req cib.Request) {
		flow(append([]Action(nil), c.Step(&Write{ID: id, Req: req})...))
	}
	resource := cib.Request{Op: cib.OpModify, Section: "resources", CanCreate: true, Data: []byte(`<primitive id="a" class="lsb" type="x"/>`)}
	status := cib.Request{Op: cib.OpModify, Section: "status", CanCreate: true, Data: []byte(`<node_state id="1"/>`)}
	node := cib.Request{Op: cib.OpModify, Section: "nodes", CanCreate: true, Data: []byte(`<node id="1" uname="node1"/>`), HeldOnly: true}
	write(1, resource) // the disk never completes this write
	write(2, status)
	write(3, status) // changes nothing
	write(4, node)
	write(5, resource) // changes nothing, but depends on write 1
	for id, want := range map[uint64]bool{1: false, 2: true, 3: true, 4: true, 5: false} {
		if answered[id] != want {
			t.Errorf("request %d answered: %t", id, answered[id])
		}
	}
}

func TestReplicasMayWordAnErrorDifferently(t *testing.T) {
	sum := func(code cib.Code, text string) string {
		var results resultCache
		results.put(cachedResult{Key: "k", Err: &cib.Error{Code: code, Msg: text}}, Newest)
		return string(results.sum)
	}
	if sum(cib.CodeNoSuch, "one") != sum(cib.CodeNoSuch, "another") {
		t.Error("the digest depends on the text of an error")
	}
	if sum(cib.CodeNoSuch, "one") == sum(cib.CodeExists, "one") {
		t.Error("the digest does not depend on the code of an error")
	}
}
