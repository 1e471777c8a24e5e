// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package simulate

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

func TestVerifyWarnsAboutAnUnusableFenceDevice(t *testing.T) {
	root, err := document.Parse([]byte(`<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config/>
<nodes><node id="1" uname="node1"/></nodes><resources><primitive id="pdu" class="stonith" type="fence_pdu"><instance_attributes id="i">
<nvpair id="i1" name="pcmk_host_map" value="node1.example.com:1"/></instance_attributes></primitive></resources><constraints/></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	errors, warnings := Verify(root)
	if len(errors) != 0 || !slices.ContainsFunc(warnings, func(w string) bool { return strings.Contains(w, "node1.example.com, which is not a node") }) {
		t.Errorf("errors %q, warnings %q", errors, warnings)
	}
}

func TestVerifyAcceptsACLsInOldConfigurations(t *testing.T) {
	root, err := document.Parse([]byte(`<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config/><nodes/>
<resources><master id="m"><primitive id="p" class="ocf" provider="pacemaker" type="Stateful"/></master></resources><constraints/>
<acls><acl_role id="r"><acl_permission id="a" kind="read" xpath="/cib"/></acl_role></acls></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	if _, warnings := Verify(root); len(warnings) > 0 {
		t.Errorf("warnings %q", warnings)
	}
}
