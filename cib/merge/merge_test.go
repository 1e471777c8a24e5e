// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package merge

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/beevik/etree"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/cib/document"
)

// build creates a document from a short notation: "a" is a primitive, "a:x=1" is a primitive with a
// parameter, and "g( a b )" is a group.
func build(text string) *etree.Element {
	root := document.Empty("")
	at := document.Section(root, "resources")
	for w := range strings.FieldsSeq(text) {
		switch parts := strings.Split(w, ":"); {
		case w == ")":
			at = at.Parent()
		case w[0] == '#':
			at.AddChild(etree.NewComment(w))
		case strings.HasSuffix(w, "("):
			at = document.Add(at, "group", "id", w[:len(w)-1])
		default:
			e := document.Add(at, "primitive", "id", parts[0])
			if len(parts) > 1 {
				e = document.Add(e, "instance_attributes", "id", parts[0]+"-set")
			}
			for _, p := range parts[1:] {
				name, v, _ := strings.Cut(p, "=")
				document.Add(e, "nvpair", "id", parts[0]+name, "name", name, "value", v)
			}
		}
	}
	return root
}

func TestChangeAppliesOnlyToWhatItsAuthorSaw(t *testing.T) {
	for _, c := range []struct{ base, ours, theirs, want, refusal string }{
		{base: "a", ours: "a b", theirs: "a c", want: "a b c"},
		{base: "a", ours: "a b", theirs: "a b", want: "a b"},
		{base: "a b", ours: "a:x=1 b", theirs: "a b:y=2", want: "a:x=1 b:y=2"},
		{base: "a b", ours: "g( a b )", theirs: "a:x=1 b", want: "g( a:x=1 b )"},
		{base: "a b", ours: "c b", theirs: "c b", want: "c b"},
		{base: "a", ours: "a:x=1", theirs: "a:y=2", refusal: "a has changed since: added y=2"},
		{base: "a:x=1", ours: "a:x=2", theirs: "a:x=3", refusal: "a has changed since: x=3 (was x=1)"},
		{base: "a:passwd=1", ours: "", theirs: "a:passwd=2", refusal: "a has changed since: passwd=****** (was passwd=******)"},
		{base: "", ours: "a:x=1", theirs: "a:y=1", refusal: "a has changed since: added y=1"},
		{base: "a b", ours: "a:x=1 b", theirs: "b", refusal: "a has changed since: deleted"},
		{base: "a b", ours: "g( a b )", theirs: "b", refusal: "a has changed since: deleted"},
		{base: "a", ours: "b", theirs: "c", refusal: "a has changed since: deleted"},
		{base: "a", ours: "b", theirs: "", refusal: "a has changed since: deleted"},
		{base: "a b", ours: "h( a ) b", theirs: "g( a b )", refusal: "a has changed since: moved to g"},
		{base: "g( a b )", ours: "g( b a )", theirs: "g( a b c )", refusal: "g has changed since: added member=c"},
		{base: "g( a )", ours: "g( a b )", theirs: "k( g( a ) )", refusal: "g has changed since: moved to k"},
		{base: "g( a )", ours: "k( g( a ) )", theirs: "g( a b )", refusal: "g has changed since: its members are now a b"},
	} {
		got, err := Diff(build(c.base), build(c.ours)).Apply(build(c.theirs))
		if c.refusal != "" && (got != nil || fmt.Sprint(err) != c.refusal) || c.refusal == "" && !document.Equal(got, build(c.want)) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestDiffOmitsUnchangedResources(t *testing.T) {
	c := Diff(build("a:x=1 b:p=secret"), build("g( a:x=2 b:p=secret )"))
	if bytes.Contains(c.Bytes(), []byte("secret")) {
		t.Errorf("%s", c.Bytes())
	}
}

func anyDocument(t *rapid.T) *etree.Element {
	text, open := "", false
	for _, id := range rapid.SliceOfDistinct(rapid.SampledFrom(strings.Fields("a b c d g( h( #note")), rapid.ID).Draw(t, "ids") {
		if len(id) == 2 && open {
			text += " )"
		}
		open = open || len(id) == 2
		if text += " " + id; len(id) == 1 {
			text += rapid.SampledFrom([]string{"", ":x=1", ":x=2:y=1", ":y=2:x=1"}).Draw(t, "parameters")
		}
	}
	return build(text)
}

func TestMergeLosesNoResources(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		base, ours, theirs := anyDocument(t), anyDocument(t), anyDocument(t)
		c, err := Parse(Diff(base, ours).Bytes())
		if err != nil {
			t.Fatal(err)
		}
		if got, err := c.Apply(base); !document.Equal(got, ours) {
			t.Fatalf("alone: %v", err)
		}
		got, err := c.Apply(theirs)
		if err != nil {
			return
		}
		for _, id := range []string{"a", "b", "c", "d"} {
			count := func(e *etree.Element) int { return len(e.FindElements("//primitive[@id='" + id + "']")) }
			if want := min(1, max(0, count(ours)+count(theirs)-count(base))); count(got) != want {
				t.Fatalf("%s is there %d times, want %d\n%s", id, count(got), want, document.Format(got))
			}
		}
	})
}
