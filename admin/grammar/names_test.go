// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package grammar

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

func TestInsertedElementDoesNotShiftIDs(t *testing.T) {
	for _, c := range []struct{ old, edited, want string }{
		{
			`<fencing-topology><fencing-level id="fencing" target-pattern="b" devices="x"/></fencing-topology>`,
			`<fencing-topology><fencing-level target-pattern="a"/><fencing-level target-pattern="b"/></fencing-topology>`,
			"fencing-0 fencing",
		},
		{
			`<rsc_order id="o"><resource_set id="o-0"><resource_ref id="b"/></resource_set></rsc_order>`,
			`<rsc_order id="o"><resource_set><resource_ref id="a"/></resource_set>
				<resource_set><resource_ref id="b"/></resource_set></rsc_order>`,
			"o-1 o-0",
		},
		{
			`<rsc_location id="l"><rule id="l-rule" score="1"/></rsc_location>`,
			`<rsc_location id="l"><rule score="2"/><rule score="1"/></rsc_location>`,
			"l-rule-0 l-rule",
		},
	} {
		both, err := document.Parse([]byte("<both>" + c.old + c.edited + "</both>"))
		if err != nil {
			t.Fatal(err)
		}
		old, edited := both.ChildElements()[0], both.ChildElements()[1]
		taken := map[string]bool{document.ID(edited): true}
		Name(edited, old, func(id string) bool { return taken[id] }, func(id string) { taken[id] = true })
		var ids []string
		for child := range document.Children(edited, "") {
			ids = append(ids, document.ID(child))
		}
		if got := strings.Join(ids, " "); got != c.want {
			t.Errorf("%s: got the IDs %q, want %q", edited.Tag, got, c.want)
		}
	}
}
