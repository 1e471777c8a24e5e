// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
)

func TestNodeRemovalFindsSCSIFencingInClonesAndTemplates(t *testing.T) {
	const (
		device = `<primitive id="disk" class="stonith" type="fence_scsi"/>`
		unique = `<meta_attributes id="m"><nvpair id="u" name="globally-unique" value="true"/></meta_attributes>`
	)
	for title, resources := range map[string]string{
		"clone":        `<clone id="c">` + device + `</clone>`,
		"unique clone": `<clone id="c">` + unique + device + `</clone>`,
		"cloned group": `<clone id="c"><group id="g">` + device + `</group></clone>`,
		"template":     `<template id="t" class="stonith" type="fence_scsi"/><primitive id="disk" template="t"/>`,
	} {
		root, err := document.Parse([]byte(`<cib><configuration><nodes><node id="1" uname="a"/></nodes><resources>` + resources +
			`</resources></configuration><status/></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		if checkStableKeys(root, time.Time{}) == nil {
			t.Errorf("%s: the removal is allowed", title)
		}
	}
}

// This test checks that renaming the cluster is refused if the cluster uses fence_scsi and a running resource is
// unmanaged. The rename must be allowed if all resources are managed, or if the fence agent is fence_mpath.
func TestClusterRenameIsRefusedWithSCSIFencingAndUnmanagedResources(t *testing.T) {
	for setup, isRefused := range map[string]bool{"fence_scsi true": true, "fence_scsi false": false, "fence_mpath true": false} {
		agent, maintenance, _ := strings.Cut(setup, " ")
		root, err := document.Parse([]byte(`<cib><configuration><crm_config><cluster_property_set id="o">
<nvpair id="m" name="maintenance-mode" value="` + maintenance + `"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="a"/></nodes><resources><primitive id="disk" class="stonith" type="` + agent + `"/>
<primitive id="db" class="lsb" type="db"/></resources></configuration><status>
<node_state id="1" uname="a" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
<lrm_resource id="db" class="lsb" type="db">
<lrm_rsc_op id="db_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0"/>
</lrm_resource></lrm_resources></lrm></node_state></status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		if err := checkKeysCanChange(root, time.Time{}); (err != nil) != isRefused {
			t.Errorf("%s: refusal wanted: %t; got %v", setup, isRefused, err)
		}
	}
}
