// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hazard

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/trial"
)

func TestWriteMustNotPreventRollbackOfUnconfirmedCommit(t *testing.T) {
	parse := func(text string) *etree.Element {
		root, err := document.Parse([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		return root
	}
	const original = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config/><nodes/><resources>` +
		`<primitive id="a" class="lsb" type="a" description="old"/><primitive id="b" class="lsb" type="b" description="other"/>` +
		`<primitive id="c" class="lsb" type="c"/></resources><constraints/></configuration><status/></cib>`
	committed := strings.NewReplacer(`"old"`, `"tried"`, `id="c"`, `id="new"`).Replace(original)
	before, err := trial.Begin(parse(original), parse(committed), time.Now(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	constraint := func(rsc string) string {
		return `<constraints><rsc_location id="l" rsc="` + rsc + `" node="n" score="1"/></constraints>`
	}
	for name, tc := range map[string]struct {
		old, new                   string
		byAgent, confirms, refused bool
	}{
		"another object":                 {old: `"other"`, new: `"later"`},
		"a constraint on an old object":  {old: `<constraints/>`, new: constraint("a")},
		"the same value":                 {old: `"tried"`, new: `"later"`, refused: true},
		"another value of the object":    {old: `type="a"`, new: `type="z"`, refused: true},
		"a constraint on the new object": {old: `<constraints/>`, new: constraint("new"), refused: true},
		"a second rename":                {old: `id="new"`, new: `id="newer"`, refused: true},
		"the deletion of the new object": {old: `<primitive id="new" class="lsb" type="c"/>`, refused: true},
		"an ID that the rollback needs":  {old: `<constraints/>`, new: strings.Replace(constraint("a"), `"l"`, `"c"`, 1), refused: true},
		"the return to the old value":    {old: `"tried"`, new: `"old"`},
		"a write by an agent":            {old: `"tried"`, new: `"later"`, byAgent: true},
		"a write that confirms":          {old: `"tried"`, new: `"later"`, confirms: true},
	} {
		text := string(document.Compact(before))
		if !strings.Contains(text, tc.old) {
			t.Fatalf("%s: %s is not in %s", name, tc.old, text)
		}
		after := parse(strings.Replace(text, tc.old, tc.new, 1))
		if tc.confirms {
			after = trial.Without(after)
		}
		found := Check(Write{Before: before, After: after, ByAgent: tc.byAgent, Now: time.Now()})
		if slices.ContainsFunc(found, func(h Hazard) bool { return h.Rule == UnconfirmedCommit }) != tc.refused {
			t.Errorf("%s: got %v", name, found)
		}
	}
}
