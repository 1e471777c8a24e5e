// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

func TestInvalidSettingsAreLoggedOnce(t *testing.T) {
	v := view.New(view.DefaultConfig(1, "node1", func() string { return "boot" }), step.Time{})
	set := func(pairs string) {
		root, err := document.Parse([]byte(`<cib><configuration><crm_config><cluster_property_set id="o">` + pairs + `</cluster_property_set></crm_config></configuration><status/></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		v.Root = root
		v.ReadOptions()
	}
	logged := func() []string {
		var out []string
		for _, a := range v.Take() {
			if l, ok := a.(step.Log); ok && l.Level == step.Warn {
				if text, ok := strings.CutPrefix(l.Msg, "problem in the CIB configuration: "); ok {
					out = append(out, text)
				}
			}
		}
		return out
	}
	const flase = `<nvpair id="1" name="stonith-enabled" value="flase"/>`
	const complaint = `stonith-enabled: "flase" is not a boolean (true, false); using true`
	set(flase)
	d := New(v)
	for _, c := range []struct {
		what, pairs string
		want        []string
	}{
		{"the node becomes the DC", flase, []string{complaint}},
		{
			"another typo", flase + `<nvpair id="2" name="no-qorum-policy" value="stop"/>`,
			[]string{`"no-qorum-policy" is not an option: did you mean "no-quorum-policy"?`},
		},
		{"both are fixed", "", nil},
		{"the first is back", flase, []string{complaint}},
	} {
		if c.what != "the node becomes the DC" {
			set(c.pairs)
			d.CIBChanged(view.Scope{Config: true}, nil)
		}
		if diff := cmp.Diff(c.want, logged()); diff != "" {
			t.Errorf("%s: %s", c.what, diff)
		}
	}
}
