// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patchset

import (
	"crypto/md5"
	"encoding/hex"
	"errors"
	"strings"
	"testing"

	"github.com/beevik/etree"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
)

func mustParse(t interface{ Fatal(...any) }, text string) *etree.Element {
	root, err := document.Parse([]byte(text))
	if err != nil {
		t.Fatal(err, text)
	}
	return root
}

// group returns a document with a group that has the given members. An asterisk stands for a
// comment.
func group(members string) string {
	var b strings.Builder
	b.WriteString(`<cib epoch="1" num_updates="0" admin_epoch="0"><group id="g">`)
	for _, m := range members {
		if m == '*' {
			b.WriteString("<!-- note -->")
		} else {
			b.WriteString(`<primitive id="` + string(m) + `"/>`)
		}
	}
	return b.String() + "</group></cib>"
}

// pacemakerPatchset is a patchset from Pacemaker's crm_diff that turns the group "b a c" into "a c d b".
const pacemakerPatchset = `<diff format="2"><version><source admin_epoch="0" epoch="1" num_updates="0"/><target admin_epoch="0" epoch="1" num_updates="0"/></version>
<change operation="create" path="/cib/group[@id='g']" position="2"><primitive id="d"/></change>
<change operation="move" path="/cib/group[@id='g']/primitive[@id='b']" position="3"/></diff>`

func TestPositionsInPatchsetReferToFinalDocument(t *testing.T) {
	got, err := Apply(mustParse(t, group("bac")), mustParse(t, pacemakerPatchset))
	if err != nil {
		t.Fatal(err)
	}
	if want := mustParse(t, group("acdb")); !document.Equal(got, want) {
		t.Errorf("%s, want %s", document.Compact(got), document.Compact(want))
	}
}

// Converting a patchset to the native format must not change its result.
func TestConvertedPatchsetProducesSameDocument(t *testing.T) {
	root := mustParse(t, group("bac"))
	own, err := Native(root, mustParse(t, pacemakerPatchset))
	if err != nil {
		t.Fatal(err)
	}
	got, err := patch.Apply(root, own)
	if err != nil {
		t.Fatal(err)
	}
	if want := mustParse(t, group("acdb")); !document.Equal(got, want) {
		t.Errorf("%s, want %s", document.Compact(got), document.Compact(want))
	}
}

func TestPatchsetWithWrongDigestIsRejected(t *testing.T) {
	a, b := mustParse(t, group("ab")), mustParse(t, group("abc"))
	diff := Make(a, b, true)
	document.Set(diff, "digest", Digest(b))
	if _, err := Apply(a, diff); err != nil {
		t.Errorf("the patchset for this document: %v", err)
	}
	if _, err := Apply(mustParse(t, group("xab")), diff); !errors.Is(err, ErrMismatch) {
		t.Errorf("that for another one: %v, want %v", err, ErrMismatch)
	}
}

// This test checks that Apply accepts a digest in the format of Pacemaker 2.1.5. That release escapes an
// apostrophe as &apos; when it computes a digest.
func TestDigestFromAnotherReleaseIsAccepted(t *testing.T) {
	a, b := mustParse(t, `<cib epoch="1"/>`), mustParse(t, `<cib epoch="1" motto="it's"/>`)
	diff := Make(a, b, true)
	sum := md5.Sum([]byte(`<cib epoch="1" motto="it&apos;s"/>`))
	document.Set(diff, "digest", hex.EncodeToString(sum[:]))
	if _, err := Apply(a, diff); err != nil {
		t.Error(err)
	}
}

func TestDigestIgnoresAuthorAndTimeOfLastWrite(t *testing.T) {
	a, b := mustParse(t, `<cib epoch="1"/>`), mustParse(t, `<cib epoch="1" update-user="root" cib-last-written="today"/>`)
	if Digest(a) != Digest(b) {
		t.Error("the digests differ")
	}
}

func TestGeneratedPatchsetReproducesTheTargetDocument(t *testing.T) {
	members := rapid.Custom(func(t *rapid.T) string {
		return string(rapid.Permutation([]rune("abcdef*")).Draw(t, "order"))[:rapid.IntRange(0, 7).Draw(t, "length")]
	})
	rapid.Check(t, func(t *rapid.T) {
		a, b := mustParse(t, group(members.Draw(t, "a"))), mustParse(t, group(members.Draw(t, "b")))
		diff := Make(a, b, false)
		if diff == nil {
			if !document.Equal(a, b) {
				t.Fatal("no difference")
			}
			return
		}
		got, err := Apply(a, diff)
		if err != nil || !document.Equal(got, b) {
			t.Fatalf("%v: %s, want %s by %s", err, document.Compact(got), document.Compact(b), document.Format(diff))
		}
	})
}

func TestMovedXMLCommentDoesNotReorderGroupMembers(t *testing.T) {
	for from, to := range map[string]string{"*ab*c": "*da*bc", "*abc*de": "*fb*dace", "abc": "dabc"} {
		a, b := mustParse(t, group(from)), mustParse(t, group(to))
		got, err := Apply(a, Make(a, b, true))
		if err != nil {
			t.Fatal(err)
		}
		if !document.Equal(got, b) {
			t.Errorf("%s to %s gave %s", from, to, document.Compact(got))
		}
	}
}

func TestApplyPreservesUnrelatedAttributes(t *testing.T) {
	order := func(attributes string) *etree.Element {
		root, err := document.Parse([]byte(`<cib><rsc_order id="o" ` + attributes + `/></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		return root
	}
	diff := Make(order(`kind="Optional" score="1" symmetrical="true" first="a"`), order(`kind="Optional" score="1" symmetrical="false"`), false)
	got, err := Apply(order(`kind="Mandatory" symmetrical="true" first="a" then="b"`), diff)
	if err != nil {
		t.Fatal(err)
	}
	if want := order(`kind="Mandatory" symmetrical="false" then="b"`); !document.Equal(got, want) {
		t.Errorf("got %s, want %s", document.Compact(got), document.Compact(want))
	}
}
