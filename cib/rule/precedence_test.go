// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package rule

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
)

func TestAttributePrecedenceCoversIDRefsAndTemplates(t *testing.T) {
	const own = `<meta_attributes id="own"/>`
	for _, tc := range []struct {
		attrs, sets, source, score string
		prevails                   bool
	}{
		{sets: own, prevails: true},
		{sets: `<meta_attributes id-ref="plain"/>` + own, source: "plain", prevails: true},
		{sets: own + `<meta_attributes id-ref="plain"/>`, source: "plain"},
		{sets: `<meta_attributes id-ref="high"/>` + own, source: "high", score: "9"},
		{sets: `<meta_attributes id="own"><nvpair id-ref="x1"/></meta_attributes>`, source: "own"},
		{attrs: `template="t"`, sets: own, source: "high", score: "9"},
	} {
		root, err := document.Parse([]byte(`<cib><configuration><resources><template id="t">
			<meta_attributes id="high" score="9"><nvpair id="x1" name="x" value="1"/></meta_attributes>
			<meta_attributes id="plain"><nvpair id="x2" name="x" value="2"/></meta_attributes></template>
			<primitive id="r" ` + tc.attrs + `>` + tc.sets + `</primitive></resources></configuration></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		p := PrecedenceOf(root, document.ByID(root, "", "r"), "meta_attributes")
		source, _ := p.Source("x")
		prevails, score := p.Prevails(document.ByID(root, "", "own"), "x"), document.Get(p.NewSet("meta_attributes", "x"), "score")
		if document.ID(source) != tc.source || prevails != tc.prevails || score != tc.score {
			t.Errorf("%+v: got source %q, prevails %t, score %q", tc, document.ID(source), prevails, score)
		}
	}
}
