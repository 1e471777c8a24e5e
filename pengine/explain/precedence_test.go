// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

func TestSuggestedEditOverridesAMetaAttributeInheritedByIDRef(t *testing.T) {
	root, err := document.Parse([]byte(`<cib validate-with="pacemaker-3.8"><configuration><crm_config/><nodes/><resources>
		<template id="t" class="lsb" type="x">
		<meta_attributes id="shared"><nvpair id="role" name="target-role" value="Stopped"/></meta_attributes></template>
		<primitive id="db" class="lsb" type="x"><meta_attributes id-ref="shared"/></primitive>
		</resources><constraints/></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	Edit{Kind: SetMeta, Resource: "db", Name: "target-role", Value: "Started"}.Apply(root)
	c, err := status.Unpack(root, status.Settings{})
	if err != nil {
		t.Fatal(err)
	}
	if got := c.FindResource("db", status.MatchBasename).Meta["target-role"]; got != "Started" {
		t.Errorf("the target-role is %q", got)
	}
}
