// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
)

// suiteTimeout is the timeout of each test in the suite.
const suiteTimeout = 5 * time.Minute

// RunStore tests an implementation of cib.Store. It calls the function open once for each
// subtest. That function must return the store of a new cluster that has the node "node1"
// with ID 1.
func RunStore(t *testing.T, open func(t *testing.T) cib.Store) {
	t.Helper()
	for name, check := range map[string]func(context.Context, *testing.T, cib.Store){
		"a write is read back":             testWriteIsReadBack,
		"errors have a code and a message": testErrorCodes,
		"a watch reproduces the document":  testWatchReproducesDocument,
		"a watch can be resumed":           testWatchResumes,
		"writers do not lose writes":       testConcurrentWriters,
		"attributes":                       testAttributes,
		"dampened attributes":              testDampenedAttributes,
		"a dry run changes nothing":        testDryRun,
		"a retry is applied once":          testRetryIsAppliedOnce,
		"an oversized request is refused":  testOversizedRequest,
		"a canceled write fails":           testCanceledWrite,
		"a watch ends with its context":    testCanceledWatch,
	} {
		t.Run(name, func(t *testing.T) {
			s := open(t)
			ctx, cancel := context.WithTimeout(context.Background(), suiteTimeout)
			defer cancel()
			check(ctx, t, s)
		})
	}
}

func do(ctx context.Context, t *testing.T, s cib.Store, req cib.Request) cib.Result {
	t.Helper()
	res, err := s.Do(ctx, req)
	if err != nil {
		t.Fatalf("%s: %v", req.Op, err)
	}
	return res
}

func primitive(id string) cib.Request {
	return cib.Request{
		Op: cib.OpCreate, Section: "resources", Client: "suite", User: "root",
		Data: []byte(fmt.Sprintf(`<primitive id=%q class="lsb" type="x"/>`, id)),
	}
}

func code(err error) cib.Code {
	if ce, ok := errors.AsType[*cib.Error](err); ok {
		return ce.Code
	}
	return -1
}

func testWriteIsReadBack(ctx context.Context, t *testing.T, s cib.Store) {
	res := do(ctx, t, s, primitive("a"))
	if !res.Applied || res.Version.Epoch == 0 {
		t.Errorf("result %+v", res)
	}
	q := do(ctx, t, s, cib.Request{Op: cib.OpQuery, XPath: "//primitive"})
	if got, want := string(q.Output), "<primitive id=\"a\" class=\"lsb\" type=\"x\"/>\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	whole := do(ctx, t, s, cib.Request{Op: cib.OpQuery})
	root, err := document.Parse(whole.Output)
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"update-client": "suite", "update-user": "root", "update-origin": "node1"} {
		if got := document.Get(root, name); got != want {
			t.Errorf("%s=%q, want %q", name, got, want)
		}
	}
	if document.Get(root, "cib-last-written") == "" || whole.Version != res.Version {
		t.Errorf("version %s, last written %q", whole.Version, document.Get(root, "cib-last-written"))
	}
}

func testErrorCodes(ctx context.Context, t *testing.T, s cib.Store) {
	do(ctx, t, s, primitive("a"))
	_, err := s.Do(ctx, primitive("a"))
	var ce *cib.Error
	if !errors.As(err, &ce) || ce.Code != cib.CodeExists || ce.Op != cib.OpCreate || ce.Msg != "File exists" ||
		!strings.Contains(string(ce.Output), "failed_update") {
		t.Errorf("create again: %#v", err)
	}
	for want, req := range map[cib.Code]cib.Request{
		cib.CodeNoSuch:  {Op: cib.OpQuery, Section: "tags"},
		cib.CodeConfig:  {Op: cib.OpCreate, Section: "resources", Data: []byte(`<nonsense/>`)},
		cib.CodeDataErr: {Op: cib.OpModify, Data: []byte(`<broken`)},
		cib.CodeUsage:   {Op: "cib_dance"},
	} {
		if _, err := s.Do(ctx, req); code(err) != want {
			t.Errorf("%s: %v, want code %d", req.Op, err, want)
		}
	}
}

func testWatchReproducesDocument(ctx context.Context, t *testing.T, s cib.Store) {
	do(ctx, t, s, primitive("before"))
	w, err := s.Watch(ctx)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	ch, err := w.Next(ctx)
	if err != nil || ch.Snapshot == nil {
		t.Fatalf("first change %+v, %v", ch, err)
	}
	root, err := document.Parse(ch.Snapshot)
	if err != nil {
		t.Fatal(err)
	}
	var last cib.Result
	for i := range 5 {
		last = do(ctx, t, s, primitive(fmt.Sprint("p", i)))
	}
	for ch.Version != last.Version {
		if ch, err = w.Next(ctx); err != nil {
			t.Fatal(err)
		}
		diff, err := document.Parse(ch.Patchset)
		if err != nil {
			t.Fatal(err)
		}
		if root, err = patch.Apply(root, diff); err != nil {
			t.Fatal(err)
		}
		if ch.Client != "suite" {
			t.Errorf("client %q", ch.Client)
		}
	}
	whole := do(ctx, t, s, cib.Request{Op: cib.OpQuery})
	if got := string(document.Format(root)); got != string(whole.Output) {
		t.Errorf("applying the watched changes produced\n%s\nwant\n%s", got, whole.Output)
	}
}

func testConcurrentWriters(ctx context.Context, t *testing.T, s cib.Store) {
	const writers, each = 8, 10
	var wg sync.WaitGroup
	for i := range writers {
		wg.Go(func() {
			for j := range each {
				if _, err := s.Do(ctx, primitive(fmt.Sprintf("w%d-%d", i, j))); err != nil {
					t.Errorf("writer %d: %v", i, err)
					return
				}
			}
		})
	}
	wg.Wait()
	q := do(ctx, t, s, cib.Request{Op: cib.OpQuery, Section: "resources"})
	if n := strings.Count(string(q.Output), "<primitive"); n != writers*each {
		t.Errorf("%d primitives, want %d", n, writers*each)
	}
}

func testAttributes(ctx context.Context, t *testing.T, s cib.Store) {
	set := func(up cib.AttrUpdate) {
		t.Helper()
		if err := s.SetAttr(ctx, up); err != nil {
			t.Fatalf("%+v: %v", up, err)
		}
	}
	set(cib.AttrUpdate{Node: "node1", Name: "color", Value: "red"})
	set(cib.AttrUpdate{Node: "node1", Name: "fail-count-x", Value: "value++"})
	set(cib.AttrUpdate{Node: "node1", Name: "fail-count-x", Value: "value++"})
	set(cib.AttrUpdate{Node: "node1", Name: "hidden", Value: "h", Private: true})
	set(cib.AttrUpdate{Node: "node1", Name: "standby", Value: "on", Permanent: true})
	list, err := s.Attrs(ctx, "", "node1")
	if err != nil {
		t.Fatal(err)
	}
	if got, want := fmt.Sprint(list), "[{node1 color red} {node1 fail-count-x 2} {node1 hidden h}]"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	q := do(ctx, t, s, cib.Request{Op: cib.OpQuery})
	for _, want := range []string{
		`<nvpair id="status-1-color" name="color" value="red"/>`,
		`<nvpair id="nodes-1-standby" name="standby" value="on"/>`,
	} {
		if !strings.Contains(string(q.Output), want) {
			t.Errorf("%s is not in the document", want)
		}
	}
	if strings.Contains(string(q.Output), "hidden") {
		t.Error("a private attribute is in the document")
	}
	set(cib.AttrUpdate{Node: "node1", Name: "color", Delete: true})
	if one, err := s.Attrs(ctx, "color", ""); err != nil || fmt.Sprint(one) != "[{node1 color }]" {
		t.Errorf("after the delete %v, %v", one, err)
	}
	if err := s.SetAttr(ctx, cib.AttrUpdate{Node: "nobody", Name: "x", Value: "1"}); code(err) != cib.CodeNoSuch {
		t.Errorf("an unknown node: %v", err)
	}
}

func testDampenedAttributes(ctx context.Context, t *testing.T, s cib.Store) {
	w, err := s.Watch(ctx)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	// If the store is accessed over a socket, the watch might not have started yet when Watch returns. Read the
	// initial snapshot before setting the attribute, so that the new value arrives in a patchset and not in the
	// snapshot.
	if _, err := w.Next(ctx); err != nil {
		t.Fatal(err)
	}
	up := cib.AttrUpdate{Node: "node1", Name: "pingd", Value: "100", Dampen: 50 * time.Millisecond}
	if err := s.SetAttr(ctx, up); err != nil {
		t.Fatal(err)
	}
	if one, err := s.Attrs(ctx, "pingd", ""); err != nil || fmt.Sprint(one) != "[{node1 pingd 100}]" {
		t.Errorf("%v, %v", one, err)
	}
	for {
		ch, err := w.Next(ctx)
		if err != nil {
			t.Fatalf("the value was never written to the document: %v", err)
		}
		if strings.Contains(string(ch.Patchset), "status-1-pingd") {
			return
		}
	}
}

func testDryRun(ctx context.Context, t *testing.T, s cib.Store) {
	before := do(ctx, t, s, cib.Request{Op: cib.OpQuery})
	req := primitive("a")
	req.DryRun = true
	if res := do(ctx, t, s, req); res.Applied {
		t.Error("a dry run was applied")
	}
	if after := do(ctx, t, s, cib.Request{Op: cib.OpQuery}); string(after.Output) != string(before.Output) {
		t.Error("a dry run changed the document")
	}
}

// testRetryIsAppliedOnce checks that requests are applied only once when a client retries them.
func testRetryIsAppliedOnce(ctx context.Context, t *testing.T, s cib.Store) {
	for range 3 {
		if err := s.SetAttr(ctx, cib.AttrUpdate{
			Node:  "node1",
			Name:  "fail-count-x",
			Value: "value++",
			ID:    "failure-1",
		}); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.SetAttr(ctx, cib.AttrUpdate{
		Node:  "node1",
		Name:  "fail-count-x",
		Value: "value++",
		ID:    "failure-2",
	}); err != nil {
		t.Fatal(err)
	}
	if list, err := s.Attrs(ctx, "fail-count-x", ""); err != nil || fmt.Sprint(list) != "[{node1 fail-count-x 2}]" {
		t.Errorf("after two failures the count is %v, %v", list, err)
	}
	req := primitive("a")
	req.ID = "create-a"
	first := do(ctx, t, s, req)
	do(ctx, t, s, primitive("b"))
	if again := do(ctx, t, s, req); again.Version != first.Version || !again.Applied {
		t.Errorf("first %+v, then %+v", first, again)
	}
	refused := primitive("a")
	refused.ID = "create-a-too"
	for range 2 {
		_, err := s.Do(ctx, refused)
		if code(err) != cib.CodeExists || cib.OutcomeOf(err) != cib.OutcomeRefused {
			t.Errorf("refused with %v", err)
		}
		// Delete the resource "a", which made the first attempt fail. If the store wrongly executed the retry
		// instead of returning the saved error, the retry would succeed.
		_, _ = s.Do(ctx, cib.Request{Op: cib.OpDelete, Section: "resources", Data: []byte(`<primitive id="a"/>`)})
	}
	refused.ID = strings.Repeat("x", cib.MaxID+1)
	if _, err := s.Do(ctx, refused); code(err) != cib.CodeUsage {
		t.Errorf("an ID that is too long: got %v, want a usage error", err)
	}
}

func testOversizedRequest(ctx context.Context, t *testing.T, s cib.Store) {
	huge := strings.Repeat("x", cib.MaxRequest+1)
	_, err := s.Do(ctx, cib.Request{Op: cib.OpModify, Data: []byte(`<cib dc-uuid="` + huge + `"/>`)})
	if code(err) != cib.CodeDataErr || !strings.Contains(err.Error(), "exceeds the limit") {
		t.Errorf("%v", err)
	}
	_, err = s.Do(ctx, cib.Request{Op: cib.OpModify, Data: []byte(`<cib dc-uuid="` + huge[:2<<20] + `"/>`)})
	if code(err) != cib.CodeDataErr || !strings.Contains(err.Error(), "exceeds") {
		t.Errorf("%.200v", err)
	}
	do(ctx, t, s, primitive("still-alive"))
}

func testCanceledWrite(ctx context.Context, t *testing.T, s cib.Store) {
	ended, cancel := context.WithCancel(ctx)
	cancel()
	if _, err := s.Do(ended, primitive("x")); err == nil {
		t.Error("a write with a canceled context succeeded")
	}
	do(ctx, t, s, primitive("y"))
}

func testCanceledWatch(ctx context.Context, t *testing.T, s cib.Store) {
	w, err := s.Watch(ctx)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	if _, err := w.Next(ctx); err != nil {
		t.Fatal(err)
	}
	ended, cancel := context.WithCancel(ctx)
	cancel()
	if ch, err := w.Next(ended); err == nil {
		t.Errorf("a change without a write: %+v", ch)
	}
}
