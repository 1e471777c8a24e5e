// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package operation

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

func TestModifyDistinguishesElementsByIDRef(t *testing.T) {
	const (
		own   = `<nvpair id="own" name="port" value="1"/>`
		a     = `<nvpair id-ref="a"/>`
		b     = `<nvpair id-ref="b"/>`
		alias = `<nvpair id-ref="a" name="alias"/>`
		other = `<nvpair id-ref="a" name="other"/>`
	)
	set := func(pairs string) string { return `<instance_attributes id="s">` + pairs + `</instance_attributes>` }
	for _, tc := range []struct {
		have, data, want string
	}{
		{have: a + b, data: a + b, want: a + b},
		{have: a, data: b, want: a + b},
		{have: alias, data: `<nvpair id-ref="b" name="alias"/>`, want: `<nvpair id-ref="b" name="alias"/>`},
		{have: `<rule id-ref="a"/>`, data: `<rule id-ref="b"/>`, want: `<rule id-ref="b"/>`},
		{have: own, data: a, want: own + a},
		{have: alias + other, data: alias + other + a, want: alias + other + a},
		{have: own + alias + a, data: own + alias + a + b + other, want: own + alias + a + b + other}, // uses the index
	} {
		root, err := document.Parse([]byte(`<cib validate-with="none"><configuration>` + set(tc.have) + `</configuration></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		out, err := Apply(root, cib.Request{Op: cib.OpModify, Data: []byte(set(tc.data))}, Meta{})
		if err != nil {
			t.Fatal(err)
		}
		if got := string(document.Compact(out.Root)); !strings.Contains(got, set(tc.want)) {
			t.Errorf("merging %s into %s gave %s", tc.data, tc.have, got)
		}
	}
}

func TestRequestWithIDRefDoesNotOverwriteUnrelatedElement(t *testing.T) {
	const sets = `<meta_attributes id="own"/><meta_attributes id-ref="a"/><meta_attributes id-ref="b"/>`
	for _, tc := range []struct {
		req  cib.Request
		want string // "" if the request must be refused
	}{
		{req: cib.Request{Op: cib.OpModify}},
		{req: cib.Request{Op: cib.OpReplace}},
		{req: cib.Request{Op: cib.OpModify, XPath: "//rsc_defaults"}},
		{cib.Request{Op: cib.OpModify, XPath: "//*[@id-ref='b']"}, strings.Replace(sets, `"b"`, `"c"`, 1)},
		{cib.Request{Op: cib.OpCreate, Section: "rsc_defaults"}, sets + `<meta_attributes id-ref="c"/>`},
	} {
		root, err := document.Parse([]byte(`<cib validate-with="none"><configuration><rsc_defaults>` + sets +
			`</rsc_defaults></configuration></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		tc.req.Data = []byte(`<meta_attributes id-ref="c"/>`)
		out, err := Apply(root, tc.req, Meta{})
		if (err != nil) != (tc.want == "") {
			t.Errorf("%s %s: the error is %v", tc.req.Op, tc.req.XPath, err)
		} else if err == nil && !strings.Contains(string(document.Compact(out.Root)), tc.want) {
			t.Errorf("%s %s gave %s", tc.req.Op, tc.req.XPath, document.Compact(out.Root))
		}
	}
}
