// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package merge

import (
	"slices"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// arrangements returns every order of every subset of the words.
func arrangements(words []string) []string {
	out := []string{""}
	for i, w := range words {
		for _, rest := range arrangements(slices.Concat(words[:i], words[i+1:])) {
			out = append(out, w+" "+rest)
		}
	}
	return out
}

// startOrder concatenates the IDs of the group's members.
func startOrder(root *etree.Element) string {
	var out strings.Builder
	for e := range document.Children(document.ByID(root, "group", "g"), "primitive") {
		out.WriteString(document.ID(e))
	}
	return out.String()
}

// inventedOrder returns the IDs of two members that the merge has put in the wrong order, or "" if the order is
// correct. The arguments are the original member list, the lists of the two sides, and the merged list. If one
// side has swapped two members of the original list, the swapped order is correct. Any other pair must be in the
// same order as on each side that contains both members.
func inventedOrder(base, ours, theirs, merged string) string {
	for i, x := range merged {
		for _, y := range merged[i+1:] {
			precedes := func(order string, a, b rune) bool {
				_, rest, _ := strings.Cut(order, string(a))
				return strings.ContainsRune(rest, b)
			}
			isSwapped := precedes(base, y, x) && (precedes(ours, x, y) || precedes(theirs, x, y))
			if !isSwapped && (precedes(ours, y, x) || precedes(theirs, y, x)) {
				return string(x) + string(y)
			}
		}
	}
	return ""
}

func TestMergeKeepsMemberOrderOrReportsConflict(t *testing.T) {
	edits := arrangements([]string{"a", "b", "c", "#note"})
	for _, b := range []string{"a", "a b", "a b c", "#note a", "a #note", "#note a b", "a #note b", "a b #note", "a #note b c"} {
		base := build("g( " + b)
		for _, o := range edits {
			ours := build("g( " + o)
			change := Diff(base, ours)
			if got, conflicts := change.Apply(base); !document.Equal(got, ours) || len(conflicts) > 0 {
				t.Fatalf("changing %q to %q gives conflicts %v and:\n%s", b, o, conflicts, document.Format(got))
			}
			for _, h := range edits {
				theirs := build("g( " + h)
				got, conflicts := change.Apply(theirs)
				pair := inventedOrder(startOrder(base), startOrder(ours), startOrder(theirs), startOrder(got))
				if pair != "" && len(conflicts) == 0 {
					t.Fatalf("merging the edits %q and %q of %q gives the order %s without a conflict", o, h, b, pair)
				}
			}
		}
	}
}

func TestMergeReportsPrimitiveThatNeitherSideHasCloned(t *testing.T) {
	const (
		web     = `<primitive id="web"/>`
		ip      = `<primitive id="ip"/>`
		apart   = `<group id="g">` + web + `</group>` + ip
		grouped = `<group id="g">` + web + ip + `</group>`
		cloned  = `<clone id="c"><group id="g">` + web + `</group></clone>` + ip
		both    = `<clone id="c">` + grouped + `</clone>`
	)
	parse := func(resources string) *etree.Element {
		root, err := document.Parse([]byte(`<cib><configuration><resources>` + resources + `</resources></configuration></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		return root
	}
	for name, c := range map[string]struct{ base, ours, theirs, want string }{
		"we clone and they add":    {apart, cloned, grouped, "ip"},
		"we add and they clone":    {apart, grouped, cloned, "ip"},
		"we clone":                 {grouped, both, grouped, ""},
		"we add to a cloned group": {cloned, both, cloned, ""},
	} {
		stored, err := Parse(Diff(parse(c.base), parse(c.ours)).Bytes())
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(stored.UnintendedClones(parse(c.theirs)), " "); got != c.want {
			t.Errorf("%s: UnintendedClones returned %q, want %q", name, got, c.want)
		}
		if _, conflicts := stored.Apply(parse(c.theirs)); slices.Contains(conflicts, Conflict{Object: "ip"}) != (c.want != "") {
			t.Errorf("%s: the conflicts are %v", name, conflicts)
		}
	}
}
