// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patchset

import (
	"errors"
	"strings"
	"testing"

	"github.com/beevik/etree"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/cib/document"
)

// applyGuarded creates a patchset that turns document a into document b, and adds guard
// attributes to it. It then applies the patchset to a third document, the argument now.
func applyGuarded(a, b, now *etree.Element) (*etree.Element, error) {
	diff := Make(a, b, false)
	if diff == nil {
		return now, nil
	}
	AddGuards(diff, a, b)
	return Apply(now, diff)
}

func memberIDs(root *etree.Element) string {
	var ids strings.Builder
	for e := range document.All(root, "primitive") {
		ids.WriteString(document.ID(e))
	}
	return ids.String()
}

// This test checks that a patchset puts a group's members in the intended order, even if
// attribute sets were inserted among the members after the patchset was created.
func TestPatchsetKeepsGroupOrderAfterAttributeSetsAreInserted(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		draw := func(label string) string {
			return strings.Join(rapid.Permutation(strings.Split("abcde", "")).Draw(t, label)[:rapid.IntRange(1, 5).Draw(t, "size")], "")
		}
		old, wanted := draw("old"), draw("wanted")
		a, b, now := mustParse(t, group(old)), mustParse(t, group(wanted)), mustParse(t, group(old))
		g := document.Child(now, "group")
		for range rapid.IntRange(0, 3).Draw(t, "other children") {
			g.InsertChildAt(rapid.IntRange(0, len(g.Child)).Draw(t, "index"), document.New("meta_attributes"))
		}
		got, err := applyGuarded(a, b, now)
		if err != nil || memberIDs(got) != wanted {
			t.Fatalf("got members %q and error %v, want %q", memberIDs(got), err, wanted)
		}
	})
}

func TestGuardedPatchsetFailsIfMembersHaveChanged(t *testing.T) {
	for _, c := range []struct{ old, wanted, now string }{
		{"abc", "abdc", "ac"},
		{"abxd", "xdab", "abxcd"},
		{"ab", "ax", "acb"},
		{"ab", "axb", "ba"},
	} {
		_, err := applyGuarded(mustParse(t, group(c.old)), mustParse(t, group(c.wanted)), mustParse(t, group(c.now)))
		if !errors.Is(err, ErrMismatch) || !strings.Contains(err.Error(), "the members of the group or resource set have changed") {
			t.Errorf("%+v: got %v, want an error about the members", c, err)
		}
	}
}

// This test creates a patchset that moves or renames a resource, and then changes the resource. The patchset must be
// rejected, because applying it would overwrite that change.
func TestPatchsetCannotMoveAChangedResource(t *testing.T) {
	const service = `<primitive id="s" class="ocf" type="x"/>`
	with := func(outside, inside string) *etree.Element {
		return mustParse(t, `<cib>`+outside+`<group id="g"><primitive id="a"/>`+inside+`</group></cib>`)
	}
	for now, want := range map[string]error{
		service: nil,
		`<primitive type="x" id="s" class="ocf"/>`: nil,
		`<primitive id="s" class="ocf" type="y"/>`: ErrMismatch,
		"": ErrMismatch,
	} {
		if _, err := applyGuarded(with(service, ""), with("", service), with(now, "")); !errors.Is(err, want) {
			t.Errorf("move, applied to %q: got %v, want %v", now, err, want)
		}
		if _, err := applyGuarded(with(service, ""), with(`<primitive id="new"/>`, ""), with(now, "")); !errors.Is(err, want) {
			t.Errorf("rename, applied to %q: got %v, want %v", now, err, want)
		}
	}
}
