// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/beevik/etree"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/crmd/step"
)

func recordWrite(n int, rsc string, pending bool) step.Write {
	return step.Write{Token: step.Token(n), History: rsc, Pending: pending, Req: cib.Request{
		Op: cib.OpModify, Section: "status", CanCreate: true, Data: fmt.Appendf(nil,
			`<status><node_state id="1"><lrm><lrm_resource id="r%s" call-id="%d"/></lrm></node_state></status>`, rsc, n),
	}}
}

func TestQueuedHistoryWritesAreBatched(t *testing.T) {
	waiting := newQueue[step.Action]()
	for _, a := range []step.Action{recordWrite(1, "b", true), recordWrite(2, "a", false), step.Attr{}, recordWrite(3, "c", true)} {
		waiting.push(a)
	}
	if _, tokens := batchWrites(recordWrite(0, "a", true), waiting); !slices.Equal(tokens, []step.Token{1, 2}) {
		t.Errorf("batched the tokens %v, want 1 and 2", tokens)
	}
}

func TestBatchingLosesNoResults(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		apply := func(root *etree.Element, w step.Write) *etree.Element {
			out, err := operation.Apply(root, w.Req, operation.Meta{})
			if err != nil {
				t.Fatal(err)
			}
			return out.Root
		}
		apart, together := document.Empty(""), document.Empty("")
		waiting := newQueue[step.Action]()
		var writes []step.Write
		for n := range 60 {
			w := recordWrite(n, rapid.SampledFrom([]string{"a", "b", "c", ""}).Draw(t, "resource"), rapid.Bool().Draw(t, "pending"))
			writes, apart = append(writes, w), apply(apart, w)
			waiting.push(w)
		}
		for answered := 0; answered < len(writes); {
			first, _ := waiting.pop(t.Context())
			all, more := batchWrites(first, waiting)
			together = apply(together, all.(step.Write))
			for _, w := range writes[answered : answered+1+len(more)] {
				if shown := document.Get(document.ByID(together, "", "r"+w.History), "call-id"); !w.Pending && shown != fmt.Sprint(w.Token) {
					t.Fatalf("result %d is hidden by %s", w.Token, shown)
				}
			}
			answered += 1 + len(more)
		}
		if a, b := document.Section(apart, "status"), document.Section(together, "status"); !document.Equal(a, b) {
			t.Fatalf("one by one:\n%s\ntogether:\n%s", document.Format(a), document.Format(b))
		}
	})
}

func TestBatchDelayAppliesOnlyToPendingOperations(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		pending         bool
		took, ago, want time.Duration
	}{{true, 2 * ms, 0, 2 * ms}, {true, time.Minute, 0, maxBatchDelay}, {true, time.Minute, 2 * busyWindow, 0}, {false, time.Minute, 0, 0}} {
		if got := (lastWrite{ended: c.took}).batchDelay(recordWrite(0, "a", c.pending), c.took+c.ago); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

func TestBacklogIsNotDelayed(t *testing.T) {
	last := lastWrite{ended: time.Second, leftOthers: true}
	if got := last.batchDelay(recordWrite(0, "a", true), last.ended); got != 0 {
		t.Errorf("a record that has waited in the queue is delayed by %v", got)
	}
}

func remoteWrite(n int, on step.Machine) step.Write {
	w := recordWrite(n, strconv.Itoa(n), false)
	if w.On = on; on != 0 {
		w.Req.XPath = fmt.Sprintf("/cib/status[%d]", on)
	}
	return w
}

func TestInterleavedRecordsOfRemoteNodeShareBatch(t *testing.T) {
	waiting := newQueue[step.Action]()
	for n, on := range []step.Machine{2, 1, 0, 2, 1} {
		waiting.push(remoteWrite(n+1, on))
	}
	if _, tokens := batchWrites(remoteWrite(0, 1), waiting); !slices.Equal(tokens, []step.Token{2, 5}) {
		t.Errorf("batched the tokens %v, want 2 and 5", tokens)
	}
}

func TestOnlyRemoteRecordsOvertakeRecordsOfOtherMachines(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		waiting := newQueue[step.Action]()
		var writes []step.Write
		for n := range 40 {
			w := remoteWrite(n, step.Machine(rapid.IntRange(0, 3).Draw(t, "machine")))
			w.History = rapid.SampledFrom([]string{"", "a", "b", "c", "d", "e"}).Draw(t, "resource")
			writes = append(writes, w)
			waiting.push(w)
		}
		var order []step.Token
		for len(waiting.list) > 0 {
			first, _ := waiting.pop(t.Context())
			all, more := batchWrites(first, waiting)
			order = append(append(order, all.(step.Write).Token), more...)
		}
		if len(order) != len(writes) || len(slices.Compact(slices.Sorted(slices.Values(order)))) != len(writes) {
			t.Fatalf("writes were lost or repeated: %v", order)
		}
		for i, token := range order {
			for _, later := range order[i+1:] {
				w, passed := writes[token], writes[later]
				if later < token && (w.On == 0 || w.On == passed.On || w.History == "" || passed.History == "") {
					t.Fatalf("%+v overtook %+v", w, passed)
				}
			}
		}
	})
}
