// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package merge

import (
	"fmt"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

func withResources(t *testing.T, resources string) *etree.Element {
	t.Helper()
	root, err := document.Parse([]byte(`<cib><configuration><resources>` + resources + `</resources></configuration></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	return root
}

func TestUndoReportsConflictsThatAnEditDoesNot(t *testing.T) {
	ruled := func(node, value string) *etree.Element {
		return withResources(t, fmt.Sprintf(`<primitive id="p"><instance_attributes id="i"><rule id="r">`+
			`<expression id="e" attribute="#uname" operation="eq" value=%q/></rule>`+
			`<nvpair id="v" name="nic" value=%q/></instance_attributes></primitive>`, node, value))
	}
	for name, c := range map[string]struct {
		before, after, now *etree.Element
		want               string
	}{
		"a member is restored beside a new one": {build("g( a b c"), build("g( a c"), build("g( a d c"), "[g]"},
		"a swap is undone around a new member":  {build("g( a c"), build("g( c a"), build("g( d c a"), "[g]"},
		"a member is removed beside a new one":  {build("g( a"), build("g( a b"), build("g( a b d"), "[]"},
		"the swap is undone already":            {build("g( a c"), build("g( c a"), build("g( a c d"), "[]"},
		"the rule was edited":                   {ruled("n1", "eth0"), ruled("n1", "eth1"), ruled("n2", "eth1"), "[p]"},
		"the rule is the same":                  {ruled("n1", "eth0"), ruled("n1", "eth1"), ruled("n1", "eth1"), "[]"},
	} {
		reverse, err := Parse(Diff(c.after, c.before).Bytes())
		if err != nil {
			t.Fatal(err)
		}
		undone, conflicts := reverse.Undo(c.now)
		if got := fmt.Sprint(conflicts); got != c.want {
			t.Errorf("%s: Undo reports %s, want %s", name, got, c.want)
		}
		if applied, conflicts := reverse.Apply(c.now); len(conflicts) > 0 || !document.Equal(applied, undone) {
			t.Errorf("%s: Apply reports %v and returns\n%s", name, conflicts, document.Format(applied))
		}
	}
}

func TestMergeKeepsText(t *testing.T) {
	note := func(text string) *etree.Element { return withResources(t, `<note id="n">`+text+`</note>`) }
	change := Diff(note("old"), note("new"))
	if got, conflicts := change.Apply(note("old")); len(conflicts) > 0 || !document.Equal(got, note("new")) {
		t.Errorf("got the conflicts %v and\n%s", conflicts, document.Format(got))
	}
	if _, conflicts := change.Apply(note("other")); len(conflicts) != 1 {
		t.Errorf("got the conflicts %v, want one", conflicts)
	}
}
