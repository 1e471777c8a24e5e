// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package merge

import (
	"fmt"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// withOrder creates a document with one order constraint. Each word is a resource set, and each letter is a resource.
func withOrder(text string) *etree.Element {
	root := document.Empty("")
	order := document.Add(document.At(root, "configuration", "constraints"), "rsc_order", "id", "o")
	for i, word := range strings.Fields(text) {
		set := document.Add(order, "resource_set", "id", fmt.Sprint("o-", i))
		for _, id := range word {
			document.Add(set, "resource_ref", "id", string(id))
		}
	}
	return root
}

func TestConstraintWithSeveralSetsIsReplacedEntirely(t *testing.T) {
	for _, ours := range []string{"ax bc", "cx ba", "d e f"} {
		for theirs, wantConflicts := range map[string]int{"abc": 0, ours: 0, "abcd": 1, "d abc": 1} {
			change, err := Parse(Diff(withOrder("abc"), withOrder(ours)).Bytes())
			if err != nil {
				t.Fatal(err)
			}
			got, conflicts := change.Apply(withOrder(theirs))
			if !document.Equal(got, withOrder(ours)) || len(conflicts) != wantConflicts {
				t.Errorf("%q and %q: got the conflicts %v and\n%s", ours, theirs, conflicts, document.Format(got))
			}
		}
	}
}

func TestRenamedResourceKeepsPositionInSetAfterMerge(t *testing.T) {
	for _, c := range []struct{ one, other, want string }{
		{"abD", "abcd", "abcD"},
		{"abD", "abde", "abDe"},
		{"aBD", "abcd", "aBcD"},
		{"Abd", "xaybd", "xAybd"},
		{"aXYd", "aubvd", "auXYvd"},
	} {
		for ours, theirs := range map[string]string{c.one: c.other, c.other: c.one} {
			got, conflicts := Diff(withOrder("abd"), withOrder(ours)).Apply(withOrder(theirs))
			if !document.Equal(got, withOrder(c.want)) || len(conflicts) != 1 {
				t.Errorf("%q and %q: got the conflicts %v and\n%s", ours, theirs, conflicts, document.Format(got))
			}
		}
	}
}
