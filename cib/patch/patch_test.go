// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patch

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/beevik/etree"
	"github.com/cockroachdb/datadriven"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/cib/document"
)

// TestMakeProducesExpectedPatchsets prints the patchset between the two documents in each
// test case.
func TestMakeProducesExpectedPatchsets(t *testing.T) {
	datadriven.RunTest(t, "testdata/make", func(t *testing.T, d *datadriven.TestData) string {
		a, b := split(t, d.Input)
		diff := Make(a, b)
		if diff == nil {
			return "equal\n"
		}
		got, err := Apply(document.Clone(a), diff)
		if err != nil {
			t.Fatalf("%s: apply: %v", d.Pos, err)
		}
		if !document.Equal(got, b) {
			t.Fatalf("%s: applied: %s", d.Pos, document.Compact(got))
		}
		return string(document.Format(diff))
	})
}

// TestApplyProducesExpectedDocuments prints the result of applying the patchset in each
// test case to its document.
func TestApplyProducesExpectedDocuments(t *testing.T) {
	datadriven.RunTest(t, "testdata/apply", func(t *testing.T, d *datadriven.TestData) string {
		a, diff := split(t, d.Input)
		got, err := Apply(a, diff)
		if err != nil {
			return fmt.Sprintf("error: %v\n", err)
		}
		return string(document.Format(got))
	})
}

// If many children of an element change, the patchset must delete and recreate the whole element. Each separate
// change scans all siblings, so changing 30,000 children one by one would take a minute.
func TestElementWithManyChangedChildrenIsRecreated(t *testing.T) {
	list := func(from, to, step int) *etree.Element {
		root := document.New("cib")
		e := document.Add(document.Add(root, "status"), "list", "id", "l")
		for i := from; i != to; i += step {
			document.Add(e, "a", "id", fmt.Sprint(i))
		}
		return root
	}
	all := list(0, 30000, 1)
	edited := document.Clone(all)
	for i := range 30000 {
		document.Set(document.At(edited, "status", "list").Child[i].(*etree.Element), "v", "1")
	}
	for name, b := range map[string]*etree.Element{
		"other": list(30000, 60000, 1), "reversed": list(29999, -1, -1), "fewer": list(10000, 10001, 1), "edited": edited,
		"one more": list(0, 30001, 1), "one less": list(1, 30000, 1),
	} {
		diff := Make(all, b)
		n := len(slices.Collect(document.Children(diff, "change")))
		if single := strings.HasPrefix(name, "one"); single && n != 1 || !single && n != 2 {
			t.Errorf("%s: %d changes", name, n)
			continue
		}
		if got, err := Apply(document.Clone(all), diff); err != nil || !document.Equal(got, b) {
			t.Errorf("%s: the patchset does not lead to the document: %v", name, err)
		}
	}
}

func split(t *testing.T, in string) (a, b *etree.Element) {
	t.Helper()
	root, err := document.Parse([]byte("<both>" + in + "</both>"))
	if err != nil {
		t.Fatal(err)
	}
	parts := slices.Collect(document.Children(root, ""))
	return document.Clone(parts[0]), document.Clone(parts[1])
}

func TestGeneratedPatchsetTurnsSourceIntoTarget(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a := drawTree(t, 3)
		var b *etree.Element
		switch rapid.IntRange(0, 5).Draw(t, "kin") {
		case 0:
			b = drawTree(t, 3)
		case 1, 2:
			b = mutate(t, document.Clone(a))
		default:
			b = mutateAsDraft(t, a)
		}
		before := document.Compact(a)
		diff := Make(a, b)
		if string(document.Compact(a)) != string(before) {
			t.Fatal("Make changed its input")
		}
		if diff == nil {
			if !document.Equal(a, b) {
				t.Fatalf("no difference between %s and %s", before, document.Compact(b))
			}
			return
		}
		// Patchsets are sent as text, so format and parse this one.
		wire, err := document.Parse(document.Format(diff))
		if err != nil {
			t.Fatal(err)
		}
		got, err := Apply(document.Clone(a), wire)
		if err != nil {
			t.Fatalf("%s\n%s\n%s\n%v", before, document.Compact(b), document.Format(diff), err)
		}
		if !document.Equal(got, b) {
			t.Fatalf("a    %s\nb    %s\ngot  %s\n%s", before, document.Compact(b), document.Compact(got), document.Format(diff))
		}
	})
}

func drawTree(t *rapid.T, depth int) *etree.Element {
	e := document.New(rapid.SampledFrom([]string{"x", "y", "comment"}).Draw(t, "tag"))
	if rapid.Bool().Draw(t, "has id") {
		document.Set(e, "id", rapid.SampledFrom([]string{"a", "b", "it's", "]"}).Draw(t, "id"))
	}
	if rapid.Bool().Draw(t, "has value") {
		document.Set(e, "value", rapid.SampledFrom([]string{"1", "2"}).Draw(t, "value"))
	}
	n := 0
	if depth > 0 {
		n = rapid.IntRange(0, 4).Draw(t, "children")
	}
	for range n {
		e.AddChild(drawChild(t, depth-1))
	}
	return e
}

func drawChild(t *rapid.T, depth int) etree.Token {
	switch rapid.IntRange(0, 9).Draw(t, "kind") {
	case 0:
		return etree.NewComment(rapid.SampledFrom([]string{"c", "d"}).Draw(t, "comment"))
	case 1:
		e := document.New("t")
		e.AddChild(etree.NewText(rapid.SampledFrom([]string{"u", "v"}).Draw(t, "text")))
		return e
	}
	return drawTree(t, depth)
}

// mutate makes random edits to a tree in place.
func mutate(t *rapid.T, root *etree.Element) *etree.Element {
	for range rapid.IntRange(0, 5).Draw(t, "edits") {
		all := slices.Collect(document.All(root, ""))
		e := rapid.SampledFrom(all).Draw(t, "where")
		switch rapid.IntRange(0, 3).Draw(t, "edit") {
		case 0:
			document.Set(e, "value", rapid.SampledFrom([]string{"1", "2", "3"}).Draw(t, "value"))
		case 1:
			if !hasText(e) {
				insertAt(e, rapid.IntRange(0, len(e.Child)).Draw(t, "at"), drawChild(t, 1))
			}
		case 2:
			if e != root {
				e.Parent().RemoveChildAt(e.Index())
			}
		case 3:
			if e != root {
				p := e.Parent()
				p.RemoveChildAt(e.Index())
				insertAt(p, rapid.IntRange(0, len(p.Child)).Draw(t, "to"), e)
			}
		}
	}
	return root
}

// mutateAsDraft returns a randomly edited version of a tree that shares its unchanged elements
// with the original.
func mutateAsDraft(t *rapid.T, root *etree.Element) *etree.Element {
	d := document.NewDraft(root)
	for range rapid.IntRange(0, 5).Draw(t, "edits") {
		all := slices.Collect(document.All(d.Root(), ""))
		trail := document.To(d.Root(), rapid.SampledFrom(all).Draw(t, "where"))
		edit := rapid.IntRange(0, 3).Draw(t, "edit")
		switch {
		case edit == 0:
			document.Set(d.Edit(trail), "value", rapid.SampledFrom([]string{"1", "2", "3"}).Draw(t, "value"))
		case edit == 1 && !hasText(trail.End()):
			e := d.Edit(trail)
			e.Child = slices.Insert(e.Child, rapid.IntRange(0, len(e.Child)).Draw(t, "at"), drawChild(t, 1))
		case edit >= 2 && len(trail) > 1:
			p, e := d.Edit(trail[:len(trail)-1]), trail.End()
			document.Remove(p, e)
			if edit == 3 {
				p.Child = slices.Insert(p.Child, rapid.IntRange(0, len(p.Child)).Draw(t, "to"), etree.Token(e))
			}
		}
	}
	return d.Root()
}

func TestPatchsetForAnotherVersionIsRejected(t *testing.T) {
	a, b := document.Empty(""), document.Empty("")
	document.SetVersions(b, 0, 2, 0)
	diff := Make(a, b)
	if _, err := Apply(document.Clone(b), diff); !errors.Is(err, ErrOld) {
		t.Errorf("on a newer document: %v", err)
	}
	old := document.Empty("")
	document.SetVersions(old, 0, 0, 5)
	if _, err := Apply(old, diff); !errors.Is(err, ErrNew) {
		t.Errorf("on an older document: %v", err)
	}
	WithoutVersions(diff)
	if _, err := Apply(document.Clone(b), diff); err != nil {
		t.Errorf("without versions: %v", err)
	}
}

func FuzzApply(f *testing.F) {
	a := document.Empty("")
	b := document.Clone(a)
	document.Add(document.Section(b, "resources"), "primitive", "id", "ip")
	document.Set(b, "have-quorum", "1")
	f.Add(document.Compact(Make(a, b)))
	f.Add([]byte(`<diff format="2"><change operation="move" path="/cib/status" position="0"/><change operation="delete" path="/cib/status/comment" position="0"/></diff>`))
	f.Fuzz(func(t *testing.T, in []byte) {
		diff, err := document.Parse(in)
		if err != nil {
			return
		}
		root, err := Apply(document.Clone(a), diff)
		if err != nil {
			if !errors.Is(err, ErrFormat) && !errors.Is(err, ErrMismatch) && !errors.Is(err, ErrOld) && !errors.Is(err, ErrNew) {
				t.Fatalf("unexpected error %v", err)
			}
			return
		}
		if _, err := document.Parse(document.Format(root)); err != nil {
			t.Fatal(err)
		}
	})
}

func BenchmarkMakeOneChangeIn1MB(b *testing.B) {
	root := document.Empty("")
	res := document.Section(root, "resources")
	for i := range 7000 {
		document.Add(document.Add(res, "primitive", "id", fmt.Sprint("rsc", i), "class", "ocf", "provider", "heartbeat", "type", "IPaddr2"),
			"meta_attributes", "id", fmt.Sprint("rsc", i, "-meta"))
	}
	next := document.Clone(root)
	document.Set(document.ByID(next, "", "rsc3500"), "type", "Dummy")
	for b.Loop() {
		Make(root, next)
	}
}

func TestPatchPositionsDoNotCountHiddenChildren(t *testing.T) {
	for position, want := range map[int]string{0: "hxahb", 1: "hahxb", 2: "hahbx", -1: "hahbx"} {
		root, unseen := document.New("g"), map[etree.Token]bool{}
		for _, tag := range "hahb" {
			unseen[document.Add(root, string(tag))] = tag == 'h'
		}
		diff := document.New("diff", "format", "2")
		document.Add(document.Add(diff, "change", "operation", "create", "path", "/g", "position", strconv.Itoa(position)), "x")
		if _, err := ApplyAround(root, diff, unseen); err != nil {
			t.Fatal(err)
		}
		var got strings.Builder
		for _, e := range root.ChildElements() {
			got.WriteString(e.Tag)
		}
		if got.String() != want {
			t.Errorf("position %d: got the children %s, want %s", position, got.String(), want)
		}
	}
}

func TestPatchsetCannotInsertNextToAHiddenGroupMember(t *testing.T) {
	for position, want := range map[int]error{0: nil, 1: ErrMismatch, 2: ErrMismatch, 3: nil, -1: nil} {
		root := document.New("group")
		document.Add(root, "primitive", "id", "a")
		unseen := map[etree.Token]bool{document.Add(root, "primitive", "id", "hidden"): true}
		document.Add(root, "meta_attributes")
		document.Add(root, "primitive", "id", "b")
		diff := document.New("diff", "format", "2")
		change := document.Add(diff, "change", "operation", "create", "path", "/group", "position", strconv.Itoa(position))
		document.Add(change, "primitive", "id", "new")
		if _, err := ApplyAround(root, diff, unseen); !errors.Is(err, want) {
			t.Errorf("position %d: got %v, want %v", position, err, want)
		}
	}
}
