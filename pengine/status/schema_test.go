// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// The scheduler always gets a CIB in the newest schema, but tools also unpack saved CIBs,
// which may use an old schema.
func TestUnpackAcceptsOldSchemas(t *testing.T) {
	for _, with := range []string{"pacemaker-1.0", "pacemaker-1.1", "transitional-0.6"} {
		readsOld(t, with)
	}
}

func readsOld(t *testing.T, with string) {
	t.Helper()
	root, err := document.Parse([]byte(`<cib validate-with="` + with + `" admin_epoch="0" epoch="1" num_updates="0"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o1" name="symmetric_cluster" value="false"/><nvpair id="o2" name="stonith_enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="a" uname="a" type="normal"/><node id="b" uname="b" type="normal"/></nodes><resources/><constraints/></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	c, err := Unpack(root, Settings{})
	if err != nil {
		t.Fatal(err)
	}
	if len(c.Nodes) != 2 || c.Options.SymmetricCluster || len(c.Errors) > 0 {
		t.Errorf("%s: %d nodes, symmetric=%t, errors %q", with, len(c.Nodes), c.Options.SymmetricCluster, c.Errors)
	}
}
