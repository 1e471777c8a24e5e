// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replan

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
)

func TestRelatedResourcesAreGroupedTogether(t *testing.T) {
	const resources = `<template id="heavy"><utilization id="u3"/></template><primitive id="h" template="heavy"/><template id="tpl" class="ocf" type="T"/><primitive id="a" template="tpl"/><primitive id="b" template="tpl"/><primitive id="c"/><primitive id="d"/>` +
		`<group id="g"><primitive id="g1"/><primitive id="g2"/></group><clone id="cl"><primitive id="i"/></clone><bundle id="web"><primitive id="inner"/></bundle>` +
		`<primitive id="vm"><meta_attributes id="m"><nvpair id="m1" name="remote-node" value="guest"/></meta_attributes><utilization id="u"/></primitive><primitive id="big"><utilization id="u2"/></primitive>` +
		`<primitive id="check"><meta_attributes id="in"><nvpair id="in1" name="container" value="vm"/></meta_attributes></primitive>` +
		`<template id="checks"><meta_attributes id-ref="in"/></template><primitive id="check2" template="checks"/>`
	for _, tc := range []struct {
		why, options, constraints, tags string
		x, y                            string
		same                            bool
	}{
		{"two primitives", "", "", "", "a", "c", false},
		{"two resources with the same template", "", "", "", "a", "b", false},
		{"members of a group", "", "", "", "g1", "g2", true},
		{"an instance and its clone", "", "", "", "i:1", "cl", true},
		{"a bundle's container and primitive", "", "", "", "web-docker-0", "inner", true},
		{"a guest node and its container", "", "", "", "guest", "vm", true},
		{"a resource and its container", "", "", "", "check", "vm", true},
		{"a container from a template and an id-ref", "", "", "", "check2", "vm", true},
		{"an order", "", `<rsc_order id="o" first="a" then="g"/>`, "", "a", "g2", true},
		{"a colocation", "", `<rsc_colocation id="o" rsc="c" with-rsc="cl" score="-5"/>`, "", "c", "i", true},
		{"a chain of constraints", "", `<rsc_order id="o" first="a" then="b"/><rsc_order id="p" first="b" then="c"/>`, "", "a", "c", true},
		{"a set", "", `<rsc_order id="o"><resource_set id="s"><resource_ref id="a"/><resource_ref id="d"/></resource_set></rsc_order>`, "", "a", "d", true},
		{"a constraint on a template", "", `<rsc_order id="o" first="tpl" then="c"/>`, "", "b", "c", true},
		{"a tag that no constraint uses", "", "", `<tag id="t"><obj_ref id="a"/><obj_ref id="c"/></tag>`, "a", "c", false},
		{"a constraint on a tag", "", `<rsc_order id="o" first="t" then="d"/>`, `<tag id="t"><obj_ref id="a"/><obj_ref id="c"/></tag>`, "c", "d", true},
		{"a location", "", `<rsc_location id="l" rsc="a" node="c" score="1"/>`, "", "a", "c", false},
		{"utilization with the default strategy", "", "", "", "vm", "big", false},
		{"capacity", `<nvpair id="o1" name="placement-strategy" value="balanced"/>`, "", "", "vm", "big", true},
		{"a resource without utilization", `<nvpair id="o1" name="placement-strategy" value="balanced"/>`, "", "", "a", "big", false},
		{"utilization from a template", `<nvpair id="o1" name="placement-strategy" value="balanced"/>`, "", "", "h", "big", true},
		{"a resource that is not configured", "", "", "", "gone", "a", false},
	} {
		cib, err := document.Parse([]byte(`<cib><configuration><crm_config><cluster_property_set id="p">` +
			tc.options + `</cluster_property_set></crm_config><resources>` + resources +
			`</resources><constraints>` + tc.constraints + `</constraints><tags>` + tc.tags + `</tags></configuration></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		if r := findRelations(cib); (r.setOf(tc.x) == r.setOf(tc.y)) != tc.same {
			t.Errorf("%s: %s and %s: %v", tc.why, tc.x, tc.y, !tc.same)
		}
	}
}
