// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// controllerWithGuest returns a DC whose CIB has the guest g. The latest operation of its container vm has succeeded.
func controllerWithGuest(t *testing.T, startFailed, isManaged bool, operation string) *Controller {
	t.Helper()
	root, err := document.Parse(fmt.Appendf(nil, `<cib validate-with="none" dc-uuid="1"><configuration><crm_config/>
<nodes><node id="1" uname="node1"/></nodes><resources><primitive id="vm" class="ocf" provider="test" type="vm">
<meta_attributes id="m"><nvpair id="n" name="remote-node" value="g"/><nvpair id="i" name="is-managed" value="%t"/></meta_attributes>
</primitive></resources><constraints/></configuration><status><node_state id="g" uname="g" remote_node="true" start_failed="%t"/>
<node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
<lrm_resource id="vm" class="ocf" provider="test" type="vm"><lrm_rsc_op id="vm_last_0" operation="%s" interval="0"
call-id="1" rc-code="0" op-status="0" transition-key="1:1:0:dc"/></lrm_resource></lrm_resources></lrm></node_state></status></cib>`,
		isManaged, startFailed, operation))
	if err != nil {
		t.Fatal(err)
	}
	d := controllerWith(t, "")
	d.Root = root
	return d
}

// startFailedAfterWrites returns the guest's attribute as it is once the DC's writes have been applied.
func startFailedAfterWrites(d *Controller) string {
	section := document.Section(afterWrites(d.Root, d.Take()), "status")
	return document.Get(document.ChildWith(section, "node_state", "id", "g"), status.StartFailedAttr)
}

func TestFailedStartOfGuestIsRecorded(t *testing.T) {
	for resource, want := range map[string]string{"vm": "true", "g": "true", "web": "false"} {
		d := controllerWithGuest(t, false, true, "start")
		d.transitions.countFailure("1", "node1", resource, "start", 0, false)
		if got := startFailedAfterWrites(d); got != want {
			t.Errorf("after a failed start of %s, the attribute is %q, want %q", resource, got, want)
		}
	}
}

func TestFailedStartIsForgottenIfGuestMayBeStartedByHand(t *testing.T) {
	for title, tc := range map[string]struct {
		isManaged       bool
		operation, want string
	}{
		"started by the cluster": {true, "start", "true"},
		"stopped":                {true, "stop", "true"},
		"unmanaged":              {false, "stop", "false"},
		"found by a probe":       {true, "monitor", "false"},
	} {
		d := controllerWithGuest(t, true, tc.isManaged, tc.operation)
		delaysPlan := d.transitions.forgetFailedGuestStarts()
		if got := startFailedAfterWrites(d); got != tc.want || delaysPlan != (tc.want == "false") {
			t.Errorf("%s: the attribute is %q, want %q; the plan waits: %t", title, got, tc.want, delaysPlan)
		}
	}
}
