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

func TestApplyMergesChangesAndReportsConflicts(t *testing.T) {
	for _, c := range []struct{ base, ours, theirs, want, conflicts string }{
		{"a", "a b", "a c", "a b c", "[]"},
		{"a", "a b", "a b", "a b", "[]"},
		{"a", "a:x=1", "a:y=2", "a:x=1:y=2", "[]"},
		{"a:x=1", "a", "a:x=1:y=2", "a:y=2", "[]"},
		{"a b", "g( a b )", "a:x=1 b", "g( a:x=1 b )", "[]"},
		{"g( a b )", "g( b a )", "g( a b #last c )", "g( b a #last c )", "[]"},
		{"g( b #note )", "g( #note a )", "g( b #note )", "g( #note a )", "[]"},
		{"g( #note a b )", "g( #note c a b )", "g( a b #note )", "g( c a #note b )", "[]"},
		{"a:x=1", "a:x=2", "a:x=3", "a:x=2", "[a.x]"},
		{"", "a:x=1", "a:y=1", "a:x=1", "[a]"},
		{"a b", "b", "a:x=1 b", "b", "[a]"},
		{"a b", "a:x=1 b", "b", "b", "[a]"},
		{"a b", "g( a b )", "b", "g( b )", "[a]"},
		{"a b", "h( a ) b", "g( a b )", "h( a ) g( b )", "[a]"},
		{"g( a ) c", "a c", "g( a c )", "a c", "[g]"},
		{"g( a b c )", "g( b a c )", "g( a c b )", "g( b a c )", "[g]"},
	} {
		got, conflicts := Diff(build(c.base), build(c.ours)).Apply(build(c.theirs))
		if !document.Equal(got, build(c.want)) || fmt.Sprint(conflicts) != c.conflicts {
			t.Errorf("%+v: %v\n%s", c, conflicts, document.Format(got))
		}
	}
}

func TestDiffOmitsUnchangedValues(t *testing.T) {
	c := Diff(build("a:p=secret:x=1 b:p=secret"), build("g( a:p=secret:x=2 b:p=secret )"))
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
		if got, conflicts := c.Apply(base); !document.Equal(got, ours) || len(conflicts) > 0 {
			t.Fatalf("alone: %v\n%s", conflicts, document.Format(got))
		}
		got, _ := c.Apply(theirs)
		for _, id := range []string{"a", "b", "c", "d"} {
			count := func(e *etree.Element) int { return len(e.FindElements("//primitive[@id='" + id + "']")) }
			if want := min(1, max(0, count(ours)+count(theirs)-count(base))); count(got) != want {
				t.Fatalf("%s is there %d times, want %d\n%s", id, count(got), want, document.Format(got))
			}
		}
	})
}
