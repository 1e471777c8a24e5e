// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package records

import (
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
)

func TestMovedResourceRevealsNoHiddenParameters(t *testing.T) {
	add := func(parent *etree.Element, value string) {
		set := document.Add(document.Add(parent, "primitive", "id", "db"), "instance_attributes", "id", "s")
		document.Add(set, "nvpair", "id", "p", "name", "login", "value", value)
	}
	before, after := document.Empty(""), document.Empty("")
	add(document.Section(before, "resources"), "anna")
	add(document.Add(document.Section(after, "resources"), "group", "id", "g"), "bert")
	for _, hides := range []bool{false, true} {
		ch := disk.Change{Forward: patch.Make(before, after), Back: patch.Make(after, before)}
		text := strings.Join(Describe(ch, Access{Hides: hides}, time.UTC).Words, "; ")
		if strings.Contains(text, "login") == hides || !strings.Contains(text, "moved primitive db into group g") {
			t.Errorf("with Hides=%t, the description is %q", hides, text)
		}
	}
}

func TestOnlyNodeAttributesCanBePromotionScores(t *testing.T) {
	for owner, want := range map[string]string{"primitive": Hidden, "transient_attributes": "5"} {
		e := document.New(owner)
		nv := document.Add(document.Add(e, "instance_attributes"), "nvpair", "name", "master-password", "value", "5")
		Mask(e)
		if got := document.Get(nv, "value"); got != want {
			t.Errorf("in %s, the value is shown as %q", owner, got)
		}
	}
}
