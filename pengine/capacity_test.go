// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengine_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/sched"
)

func TestSchedulerWarnsIfProbeResultsWouldFillTheCIB(t *testing.T) {
	const (
		primitive = `<primitive id="r#" class="ocf" provider="pacemaker" type="Dummy"/>`
		remote    = `<primitive id="far#" class="ocf" provider="pacemaker" type="remote"/>`
		exclusive = `<rsc_location id="l#" rsc="r#" node="far#" score="0" resource-discovery="exclusive"/>`
		never     = `<rsc_location id="l#" rsc-pattern="^r" node="far#" score="-INFINITY" resource-discovery="never"/>`
	)
	repeat := func(n int, text string) string {
		var b strings.Builder
		for i := range n {
			b.WriteString(strings.ReplaceAll(text, "#", fmt.Sprint(i)))
		}
		return b.String()
	}
	for name, tc := range map[string]struct {
		resources, constraints string
		want                   bool
	}{
		"few resources":       {repeat(300, primitive), "", false},
		"many resources":      {repeat(400, primitive), "", true},
		"a long group":        {`<group id="g">` + repeat(400, primitive) + `</group>`, "", true},
		"anonymous clones":    {repeat(3, `<clone id="c#">`+primitive+`</clone>`), "", false},
		"exclusive discovery": {repeat(400, primitive), repeat(100, exclusive), false},
		"no discovery":        {repeat(400, primitive), repeat(50, never), false},
	} {
		root, err := document.Parse([]byte(`<cib validate-with="pacemaker-3.9"><configuration><crm_config/>` +
			`<nodes><node id="1" uname="one"/></nodes><resources>` + repeat(200, remote) + tc.resources + `</resources>` +
			`<constraints>` + tc.constraints + `</constraints></configuration><status/></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		r, err := sched.Schedule(sched.Input{CIB: root})
		if err != nil {
			t.Fatal(err)
		}
		if got := slices.ContainsFunc(r.Warnings, func(w string) bool { return strings.Contains(w, "may fill the CIB") }); got != tc.want {
			t.Errorf("%s: the warnings are %q; want one about the size: %t", name, r.Warnings, tc.want)
		}
	}
}
