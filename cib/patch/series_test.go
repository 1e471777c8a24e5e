// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patch

import (
	"strconv"
	"testing"

	"github.com/beevik/etree"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/cib/document"
)

func TestPatchsetsHandleDuplicateIDsInLongLists(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a := document.New("list")
		for i := range maxUncachedList + 4 {
			document.Add(a, "e", "id", strconv.Itoa(i))
		}
		var s Series
		for step := range 12 {
			d := document.NewDraft(a)
			b := d.Root()
			e := b.Child[len(b.Child)-rapid.IntRange(1, 3).Draw(t, "from the end")].(*etree.Element)
			switch rapid.IntRange(0, 2).Draw(t, "change") {
			case 0:
				document.Append(b, document.New("e", "id", strconv.Itoa(rapid.IntRange(maxUncachedList, maxUncachedList+8).Draw(t, "id"))))
			case 1:
				document.Remove(b, e)
			default:
				document.Set(d.Edit(document.Trail{a, e}), "value", strconv.Itoa(step))
			}
			for _, pair := range [][2]*etree.Element{{a, b}, {b, a}} {
				diff := s.Make(pair[0], pair[1])
				if got, err := Apply(document.Clone(pair[0]), diff); err != nil || !document.Equal(got, pair[1]) {
					t.Fatalf("%s of %s: %v", document.Compact(diff), document.Compact(pair[0]), err)
				}
			}
			a = b
		}
	})
}

func TestCachedAndUncachedPatchsetsAreEqual(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var s Series
		a := document.New("list")
		for range 6 {
			b := document.New("list")
			for _, n := range rapid.SliceOfN(rapid.IntRange(0, 3*maxPoolSize), 0, 2*maxPoolSize).Draw(t, "children") {
				document.Add(b, []string{"e", "x:e"}[n/3%2], "id", strconv.Itoa(n/3), "a"+strconv.Itoa(n%3), "<")
			}
			var indented, compact []byte
			if diff := Make(a, b); diff != nil {
				indented, compact = document.Format(diff), document.Compact(diff)
			}
			if got := s.Format(a, b); string(got) != string(indented) {
				t.Fatalf("Format = %s, want %s", got, indented)
			}
			if got := s.AppendCompact([]byte("x"), a, b); string(got) != "x"+string(compact) {
				t.Fatalf("AppendCompact = %s, want x%s", got, compact)
			}
			a = b
		}
	})
}
