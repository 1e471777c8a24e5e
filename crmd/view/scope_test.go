// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
)

func TestPropertyUpdateByAgentIsNotConfigurationChange(t *testing.T) {
	const base = `<cib admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config><cluster_property_set id="s">` +
		`<nvpair id="a" name="hana_prd_site" value="1"/><nvpair id="b" name="stonith-enabled" value="true"/></cluster_property_set></crm_config></configuration></cib>`
	for _, c := range []struct {
		old, next string
		config    bool
	}{
		{`hana_prd_site" value="1"`, `hana_prd_site" value="2"`, false},
		{`stonith-enabled" value="true"`, `stonith-enabled" value="false"`, true},
		{`name="hana_prd_site" value="1"`, `name="stonith-timeout" value="1"`, true},
		{`name="stonith-enabled"`, `name="stonith-enbled"`, true},
		{`<nvpair id="a" name="hana_prd_site" value="1"/>`, ``, true},
	} {
		was, err1 := document.Parse([]byte(base))
		is, err2 := document.Parse([]byte(strings.Replace(base, c.old, c.next, 1)))
		if err1 != nil || err2 != nil {
			t.Fatal(err1, err2)
		}
		if s := ScopeOf(patch.Make(was, is)); s.Config != c.config || s.Routine == c.config {
			t.Errorf("%s to %s: %+v", c.old, c.next, s)
		}
	}
}
