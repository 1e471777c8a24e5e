// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource_test

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib/document"
)

// This test checks that commands do not add a new setting to an attribute set that is shared through an id-ref. If
// they did, stopping one resource would stop every resource that uses the set. Likewise, putting one node into
// standby would affect every node that uses the set.
func TestCommandsDoNotExtendSharedAttributeSet(t *testing.T) {
	const config = `<configuration><nodes><node id="1" uname="node1"><instance_attributes id="nodes-1">` +
		`<nvpair id="r" name="rack" value="7"/></instance_attributes></node>` +
		`<node id="2" uname="node2"><instance_attributes id-ref="nodes-1"/></node></nodes>` +
		`<resources><primitive id="a" class="lsb" type="x"><meta_attributes id="a-meta_attributes">` +
		`<nvpair id="p" name="priority" value="1"/></meta_attributes></primitive>` +
		`<primitive id="b" class="lsb" type="x"><meta_attributes id-ref="a-meta_attributes"/></primitive></resources></configuration>`
	for _, tc := range []struct{ line, name, shared string }{
		{"crm_resource -r a --meta -p target-role -v Stopped", "target-role", "a-meta_attributes"},
		{"crm resource stop a", "target-role", "a-meta_attributes"},
		{"crm_attribute -N node1 -n standby -v on", "standby", "nodes-1"},
		{"crm node standby node1", "standby", "nodes-1"},
	} {
		store := storeWith(t, config)
		text := runOvertaken(t, store, tc.line, "")
		root, err := cibio.Read(t.Context(), store)
		if err != nil {
			t.Fatal(err)
		}
		if len(document.ByID(root, "", tc.shared).ChildElements()) != 1 || !strings.Contains(text, `name="`+tc.name) {
			t.Errorf("%s did not write to a set of its own:\n%s", tc.line, text)
		}
	}
}
