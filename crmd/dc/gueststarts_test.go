// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// controllerWithGuest returns a DC whose CIB has a guest node "g" and its container resource "vm". The guest is
// down.
func controllerWithGuest(t *testing.T, startFailed, isManaged bool) *Controller {
	t.Helper()
	root, err := document.Parse(fmt.Appendf(nil, `<cib validate-with="none" dc-uuid="1"><configuration><crm_config/>
<nodes><node id="1" uname="node1"/></nodes><resources><primitive id="vm" class="ocf" provider="test" type="vm">
<meta_attributes id="m"><nvpair id="n" name="remote-node" value="g"/><nvpair id="i" name="is-managed" value="%t"/></meta_attributes>
</primitive></resources><constraints/></configuration><status>
<node_state id="g" uname="g" remote_node="true" in_ccm="false" absent="true" start_failed="%t"/>
</status></cib>`,
		isManaged, startFailed))
	if err != nil {
		t.Fatal(err)
	}
	d := controllerWith(t, "")
	d.Root = root
	return d
}

// startFailedAfterWrites applies the DC's writes to the CIB and returns the guest's [status.StartFailedAttr].
func startFailedAfterWrites(d *Controller) string {
	section := document.Section(afterWrites(d.Root, d.Take()), "status")
	return document.Get(document.ChildWith(section, "node_state", "id", "g"), status.StartFailedAttr)
}

func TestFailedStartOfGuestIsRecorded(t *testing.T) {
	for resource, want := range map[string]string{"vm": "true", "g": "true", "web": "false"} {
		d := controllerWithGuest(t, false, true)
		d.transitions.countFailure("1", "node1", resource, "start", 0, false)
		if got := startFailedAfterWrites(d); got != want {
			t.Errorf("after a failed start of %s, the attribute is %q, want %q", resource, got, want)
		}
	}
}

func TestFailedStartOfAGuestIsForgottenIfItsContainerIsUnmanaged(t *testing.T) {
	for isManaged, want := range map[bool]string{true: "true", false: "false"} {
		d := controllerWithGuest(t, true, isManaged)
		delaysPlan := d.transitions.forgetFailedGuestStarts()
		if got := startFailedAfterWrites(d); got != want || delaysPlan == isManaged {
			t.Errorf("with is-managed=%t, the attribute is %q, want %q; the plan waits: %t", isManaged, got, want, delaysPlan)
		}
	}
}

func TestGuestStateBecomesUnknownIfAProbeFindsItsContainerRunning(t *testing.T) {
	for title, tc := range map[string]struct {
		found, inRing string
		isKept        bool
	}{
		"container":           {"vm", "false", false},
		"other resource":      {"web", "false", true},
		"connected meanwhile": {"vm", "true", true},
	} {
		d := controllerWithGuest(t, true, true)
		d.transitions.forgetIdleGuest(tc.found)
		document.Set(d.NodeState("g"), "in_ccm", tc.inRing)
		if isKept := startFailedAfterWrites(d) != ""; isKept != tc.isKept {
			t.Errorf("%s: the guest's state is kept: %t, want %t", title, isKept, tc.isKept)
		}
	}
}
